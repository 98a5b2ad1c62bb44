// Hex dumps of tshark, and the types of their frames.

export const DUMPS = [
  // `tshark -x`, or `Copy > as Hex + ASCII Dump`: a packet on Ethernet.
  {
    types: ["Handshake"],
    dump: `0000  00 00 5e 00 53 9b 00 00 5e 00 53 1b 08 00 45 00   ..^.S...^.S...E.
0010  00 49 0a 8f 40 00 40 06 ab 7b c0 00 02 25 c0 00   .I..@.@..{...%..
0020  02 7f c1 98 15 b3 02 13 96 bf dc 30 ae 9c 80 18   ...........0....
0030  01 f6 80 cf 00 00 01 01 08 0a 76 da a8 0c 76 da   ..........v...v.
0040  a8 0b 00 00 00 11 01 00 00 00 00 00 00 01 01 00   ................
0050  02 6b 31 00 00 00 01                              .k1....`,
  },
  // A packet from the interface `any`.
  {
    types: ["PUT"],
    dump: `0000  08 00 00 00 00 00 00 01 03 04 00 06 00 00 00 00   ................
0010  00 00 00 00 45 00 00 70 05 be 40 00 40 06 36 c8   ....E..p..@.@.6.
0020  7f 00 00 01 7f 00 00 01 83 26 75 a2 b7 b7 12 7a   .........&u....z
0030  e6 f6 01 de 80 18 00 40 fe 64 00 00 01 01 08 0a   .......@.d......
0040  6b 9d df f3 83 2f d8 f1 00 00 00 3c 42 02 00 00   k..../.....<B...
0050  10 00 00 0d 00 00 00 09 00 00 00 00 40 00 00 00   ............@...
0060  00 00 00 71 11 62 e2 3a d5 b4 a1 4a 69 99 a4 1f   ...q.b.:...Ji...
0070  00 00 00 00 68 65 6c 6c 6f 2c 20 77 6f 72 6c 64   ....hello, world
0080  04 04 04 04                                       ....`,
  },
  // `tshark -z follow,tcp,hex`, or `Follow > TCP Stream`: both directions.
  {
    types: ["Handshake", "ConsumeOk"],
    dump: `===================================================================
Follow: tcp,hex
Filter: tcp.stream eq 4
Node 0: 192.0.2.38:49628
Node 1: 192.0.2.128:5555
00000000  00 00 00 2f 01 00 00 00  00 00 ff ff 01 00 20 d0  .../.... ...... .
00000010  ba d0 bb d1 8e d1 87 2d  f0 9f 94 91 2d e9 8d b5  .......- ....-...
00000020  2d 65 cc 81 00 ef bb bf  ef bf bf f4 8f bf bf ff  -e...... ........
00000030  ff ff ff                                          ...
	00000000  00 00 00 09 13 00 00 00  00 02 00 01 63           ........ ....c`,
  },
  // A log of BlazingMQ.
  {
    types: ["HEARTBEAT_RSP"],
    dump: "ERROR bad event:\n     0:   00000008 4C020000     |....L...|\nINFO done",
  },
  // The payload of a packet.
  {
    types: ["HEARTBEAT_REQ"],
    dump: "0000   00 00 00 08 4b 02 00 00                           ....K...",
  },
];
