/** Writes packet captures with TCP packets. */

/** Bytes from one side of a connection. */
export interface Segment {
  /** The number of the connection. */
  conn: number;
  toClient: boolean;
  /** The offset of the first byte in its direction. */
  offset: number;
  bytes: Uint8Array;
  /** Nanoseconds since 1970. */
  time: bigint;
}

/** The maximum payload of a packet. The length field has 16 bits. */
const LONGEST = 65_000;

/** The link type `LINKTYPE_ETHERNET`. */
const ETHERNET = 1;

const SYN = 0x02;
const PUSH_ACK = 0x18;

/** The length of the Ethernet, IPv4 and TCP headers without options. */
const HEADERS = 14 + 20 + 20;
const RECORD = 16;

/** Returns the parts of a pcap file with these segments. Each connection starts with a handshake. */
export function* pcap(segments: Iterable<Segment>): Generator<Uint8Array<ArrayBuffer>> {
  yield file();
  const known = new Set<number>();
  for (const { conn, toClient, offset, bytes, time } of segments) {
    if (!known.has(conn)) {
      known.add(conn);
      for (const side of [false, true]) yield tcp(conn, side, 0, side ? SYN | 0x10 : SYN, new Uint8Array(), time);
    }
    for (let at = 0; at < bytes.length; at += LONGEST) {
      // The SYN uses one sequence number.
      yield tcp(conn, toClient, 1 + offset + at, PUSH_ACK, bytes.subarray(at, at + LONGEST), time);
    }
  }
}

/** Returns the file header. Times are in nanoseconds. */
function file(): Uint8Array<ArrayBuffer> {
  const view = new DataView(new ArrayBuffer(24));
  view.setUint32(0, 0xa1b23c4d);
  view.setUint16(4, 2);
  view.setUint16(6, 4);
  view.setUint32(16, 262_144);
  view.setUint32(20, ETHERNET);
  return new Uint8Array(view.buffer);
}

function record(view: DataView, length: number, time: bigint): void {
  view.setUint32(0, Number((time / 1_000_000_000n) & 0xffff_ffffn));
  view.setUint32(4, Number(time % 1_000_000_000n));
  view.setUint32(8, length);
  view.setUint32(12, length);
}

function tcp(conn: number, toClient: boolean, sequence: number, flags: number, payload: Uint8Array, time: bigint): Uint8Array<ArrayBuffer> {
  const length = HEADERS + payload.length;
  const packet = new Uint8Array(RECORD + length);
  const view = new DataView(packet.buffer);
  record(view, length, time);
  const ip = RECORD + 14;
  view.setUint16(RECORD + 12, 0x0800);
  view.setUint16(ip, 0x4500);
  view.setUint16(ip + 2, length - 14);
  view.setUint16(ip + 6, 0x4000);
  view.setUint16(ip + 8, 0x4006);
  // The address of the client is 10.0.x.y, that of the server 10.1.x.y.
  const [client, server] = [0x0a00_0000 + (conn & 0xffff), 0x0a01_0000 + (conn & 0xffff)];
  view.setUint32(ip + 12, toClient ? server : client);
  view.setUint32(ip + 16, toClient ? client : server);
  const [from, to] = toClient ? [40_000, 50_000] : [50_000, 40_000];
  view.setUint16(ip + 20, from);
  view.setUint16(ip + 22, to);
  view.setUint32(ip + 24, sequence % 2 ** 32);
  view.setUint32(ip + 28, 1);
  view.setUint16(ip + 32, 0x5000 | flags);
  view.setUint16(ip + 34, 0xffff);
  packet.set(payload, RECORD + HEADERS);
  return packet;
}
