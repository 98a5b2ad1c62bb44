/** Lets `using` free an object, without a need for `Symbol.dispose` in the compiler's types or in the browser. */

/** The type of `Symbol.dispose`, or `never` if the libraries of the user's TypeScript lack it. */
type DisposeKey = SymbolConstructor extends { readonly dispose: infer Key extends symbol } ? Key : never;

/** An object that `using` frees, where that exists. */
export type FreedByUsing = Record<DisposeKey, () => void>;

/** Adds the method for `using`. This happens for each object, because a polyfill may be loaded after this module. */
export function freedByUsing<T extends { free(): void }>(object: T): T & FreedByUsing {
  if (typeof Symbol.dispose === "symbol") {
    Object.defineProperty(object, Symbol.dispose, { value: () => object.free(), configurable: true, writable: true });
  }
  return object as T & FreedByUsing;
}
