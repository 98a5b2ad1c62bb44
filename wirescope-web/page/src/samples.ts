/** The samples that the page contains. */

import { make } from "./dom";
import { messageOf } from "./text";

interface Sample {
  file: string;
  title: string;
  about: string;
}

/** Lists the samples, and opens the selected one. */
export async function showSamples(lists: HTMLElement[], open: (blob: Blob, name: string) => void): Promise<void> {
  try {
    const samples = JSON.parse(await (await load("index.json")).text()) as Sample[];
    for (const list of lists) list.append(...samples.map((sample) => itemOf(sample, open)));
  } catch (error) {
    for (const list of lists) list.append(make("li", "failure", `Cannot load the samples: ${messageOf(error)}`));
  }
}

function itemOf({ file, title, about }: Sample, open: (blob: Blob, name: string) => void): HTMLElement {
  const failure = make("span", "failure");
  failure.setAttribute("role", "alert");
  const button = make("button", "sample", make("strong", "", title), make("span", "", about), failure);
  button.dataset["sample"] = file;
  button.onclick = async () => {
    failure.textContent = "";
    try {
      open(await load(file), file);
    } catch (error) {
      failure.textContent = `Cannot load this sample: ${messageOf(error)}`;
    }
  };
  return make("li", "", button);
}

async function load(file: string): Promise<Blob> {
  const response = await fetch(new URL(`./samples/${file}`, document.baseURI)).catch(() => {
    throw new Error("the server of this page does not answer");
  });
  if (!response.ok) throw new Error(`the server answered with status ${response.status}`);
  return response.blob();
}
