// The types that the releases export. The test only compiles this file.

export type {
  Bmq, BmqAck, BmqConfirm, BmqHeader, BmqLine, BmqMessages, BmqOption, BmqProperty, BmqPush, BmqPut, BmqRda, BmqRecovery,
  BmqStorage, Bytes, CaptureOptions, Codecs, Columns, Draft, ErrorInfo, Explanation, Field, Fila, FilaDeployed,
  FilaDeployedMessages, FilaHeader, FilaLine, FilaLineOf, FilaMessages, Filter, Finding, Frame, FrameType, Hex, Incomplete,
  Integer, Json, JsonObject, Line, LineBase, LineDraft, LineOf, Malformed, MxContents, MxLine, MxMessages, Note, Options,
  Pair, Path, ProtocolName, Range, Redacted, Related, Source, TextOrHex, UnknownFila,
  ClientRow, ConsumerRow, DeliveryRow, Fate, MessageRow, Overview, OwnBytes, Party,
} from "broker-codecs";

import type { BmqStorage, CaptureOptions, ConsumerRow, Malformed, MessageRow, Overview } from "broker-codecs";
import type * as bmq from "broker-codecs/bmq";
import type * as fila from "broker-codecs/fila";
import type * as mx from "broker-codecs/mx";

export type Members = [Malformed<"bmq", string, never>["partial"], BmqStorage["record"]];

// The members that released.test.mjs does not find in its captures.
export type LedgerMembers = [
  CaptureOptions["messages"], MessageRow["queueId"], ConsumerRow["queueId"], Overview["fates" | "omitted"],
  ConsumerRow["stuck" | "handedBack" | "oldestUnconfirmed" | "heldBack"],
  NonNullable<Overview["timeline"]>["start" | "seconds" | "messages" | "unconfirmed"],
];

export type BmqEntry = [
  bmq.Bytes, bmq.Integer, bmq.OwnBytes, bmq.Source, bmq.Limits, bmq.Decoder<bmq.Frame>, bmq.NewFrame, bmq.Codec,
  bmq.DecoderOptions, bmq.EncodeOptions, bmq.Dialect,
  bmq.AckStatus, bmq.Compression, bmq.Encoding, bmq.EventType, bmq.PropertyType, bmq.PushFlag, bmq.PutFlag,
  bmq.Schema.ControlMessage, bmq.Schema.NegotiationMessage, bmq.Schema.AuthenticationMessage,
  bmq.NewSchema.ControlMessage, bmq.NewSchema.NegotiationMessage, bmq.NewSchema.AuthenticationMessage,
  bmq.DecodeError["reason" | "message" | "field" | "offset" | "fatal" | "text"],
  bmq.Malformed["type" | "offset" | "item" | "error" | "queueId" | "guid" | "correlationId"],
  bmq.Message<bmq.PushFlag>[MessageMember], bmq.Push[MessageMember], bmq.Put[MessageMember | "correlationId"],
  bmq.NewMessage<bmq.PutFlag>[MessageMember | "correlationId"],
  bmq.Property["name" | "type" | "value"], bmq.Subscription["id" | "rda"],
  (bmq.Ack | bmq.NewAck)["queueId" | "guid" | "status" | "correlationId"],
  (bmq.Confirm | bmq.NewConfirm)["queueId" | "guid" | "subQueueId"],
];

type MessageMember =
  | "queueId" | "guid" | "flags" | "compression" | "schemaId" | "payload" | "properties" | "subscriptions" | "groupId";

export type { Deployed, NewDeployed, NewSpecified, Specified } from "broker-codecs/fila";

export type FilaEntry = [
  fila.Bytes, fila.Integer, fila.OwnBytes, fila.Source, fila.Limits, fila.Decoder<fila.Frame>, fila.NewFrame, fila.Codec,
  fila.DecodeError, fila.Malformed, fila.DecoderOptions<"specified">, fila.EncodeOptions, fila.LayoutName,
  fila.Frame<"deployed">, fila.KnownFrame, fila.NewKnownFrame, fila.UnknownFrame["type" | "layout" | "request_id" | "body"],
];

export type MxEntry = [
  mx.Bytes, mx.Integer, mx.OwnBytes, mx.Source, mx.Limits, mx.Decoder<mx.Frame>, mx.NewFrame, mx.Codec,
  mx.DecodeError, mx.Malformed, mx.CommandName, mx.ErrorCode, mx.EventName, mx.Json, mx.JsonObject,
  mx.Failure["code" | "message"],
];
