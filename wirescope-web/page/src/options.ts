/** The options that a capture is read with. */

import type { CaptureOptions } from "broker-codecs";
import { byId } from "./dom";

type Control = HTMLSelectElement | HTMLInputElement;

export function options(): CaptureOptions {
  return {
    protocol: byId<HTMLSelectElement>("protocol").value as "auto",
    dialect: byId<HTMLSelectElement>("dialect").value as "auto",
    strict: byId<HTMLInputElement>("strict").checked,
    showSecrets: byId<HTMLInputElement>("secrets").checked,
    resync: byId<HTMLInputElement>("resync").checked,
  };
}

/** Calls `apply` after each change. If it returns false, the change is undone. */
export function listenForOptions(apply: () => Promise<boolean>): void {
  const controls = ["protocol", "dialect", "strict", "secrets", "resync"].map((id) => {
    const control = byId<Control>(id);
    return { control, usual: stateOf(control), applied: stateOf(control) };
  });
  byId("options").onchange = async () => {
    const isApplied = await apply();
    for (const one of controls) {
      if (isApplied) one.applied = stateOf(one.control);
      else if (one.control instanceof HTMLInputElement) one.control.checked = one.applied === true;
      else one.control.value = String(one.applied);
    }
    const changed = controls.filter(({ control, usual }) => stateOf(control) !== usual).length;
    byId("options-button").textContent = changed === 0 ? "Options" : `Options (${changed})`;
  };
}

function stateOf(control: Control): string | boolean {
  return control instanceof HTMLInputElement ? control.checked : control.value;
}
