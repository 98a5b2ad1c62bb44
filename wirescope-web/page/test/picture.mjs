// Takes the picture of the page for the README. Usage: picture.mjs FILE

import { openPage, read } from "./harness.mjs";

const browser = await openPage({ viewport: { width: 1320, height: 690 }, path: "" });
try {
  const { page } = browser;
  await read(page, () => page.click('#sample-list [data-sample="slow-consumer.pcap"]'));
  await page.screenshot({ path: process.argv[2] });
} finally {
  await browser.close();
}
