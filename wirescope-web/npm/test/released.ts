// The types that the releases export. The test only compiles this file.

export type {
  Bmq, BmqAck, BmqConfirm, BmqHeader, BmqLine, BmqMessages, BmqOption, BmqProperty, BmqPush, BmqPut, BmqRda, BmqRecovery,
  BmqStorage, Bytes, CaptureOptions, Codecs, Columns, Draft, ErrorInfo, Explanation, Field, Fila, FilaDeployed,
  FilaDeployedMessages, FilaHeader, FilaLine, FilaLineOf, FilaMessages, Filter, Finding, Frame, FrameType, Hex, Incomplete,
  Integer, Json, JsonObject, Line, LineBase, LineDraft, LineOf, Malformed, MxContents, MxLine, MxMessages, Note, Options,
  Pair, Path, ProtocolName, Range, Redacted, Related, Source, TextOrHex, UnknownFila,
} from "broker-codecs";

import type { BmqStorage, Malformed } from "broker-codecs";

export type Members = [Malformed<"bmq", string, never>["partial"], BmqStorage["record"]];
