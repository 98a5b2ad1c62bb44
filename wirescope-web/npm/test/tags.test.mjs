// Vue wraps an object in a proxy unless it has a tag of its own. A proxy cannot reach private fields.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Capture, load } from "broker-codecs";

const tagOf = (object) => Object.prototype.toString.call(object).slice("[object ".length, -1);

test("each object of the inspector has a tag", async () => {
  const { bmq } = await load();
  const capture = new Capture();
  const objects = [capture, capture.filter("type = PUT"), bmq, bmq.decoder(), bmq.encoder()];
  assert.deepEqual(objects.map(tagOf), ["Capture", "Filter", "Codec", "StreamDecoder", "StreamEncoder"]);
});

test("the decoder of each single codec has a tag", async () => {
  for (const name of ["bmq", "fila", "mx"]) {
    const codec = await (await import(`broker-codecs/${name}`)).load();
    assert.equal(tagOf(codec.decoder()), "Decoder");
  }
});
