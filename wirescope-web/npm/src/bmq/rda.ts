/** The forms of a subscription's remaining delivery attempts, as the crate `web-bmq` numbers them. */

export const ABSENT = 0;
export const UNLIMITED = 1;
export const LIMITED = 2;
export const POISONOUS = 3;
