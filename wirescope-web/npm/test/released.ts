// The types that version 0.1.0 exports. The test only compiles this file.

export type {
  Bmq, BmqAck, BmqConfirm, BmqHeader, BmqLine, BmqMessages, BmqOption, BmqProperty, BmqPush, BmqPut, BmqRda, BmqRecovery,
  BmqStorage, CaptureOptions, Codecs, Columns, Draft, ErrorInfo, Explanation, Field, Fila, FilaDeployed,
  FilaDeployedMessages, FilaHeader, FilaLine, FilaLineOf, FilaMessages, Filter, Finding, Frame, FrameType, Hex, Incomplete,
  Integer, Json, JsonObject, Line, LineBase, LineDraft, LineOf, Malformed, MxContents, MxLine, MxMessages, Note, Options,
  Pair, Path, ProtocolName, Range, Redacted, Related, Source, TextOrHex, UnknownFila,
} from "broker-codecs";
