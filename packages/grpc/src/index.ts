/**
 * A gRPC server on `node:http2`, with messages that are declared in TypeScript.
 *
 * @packageDocumentation
 */
export type { Reader, Writer } from './bytes.ts'
export { GrpcError, type Status, STATUSES } from './errors.ts'
export { bigInt64, bool, bytes, byteString, enumeration, int64, string } from './kinds.ts'
export type { Kind, Scalar } from './kinds.ts'
export { later, message } from './message.ts'
export type { Decoded, Encodable, Field, Fields, Message, ReadOf, WrittenOf } from './message.ts'
export { streaming, unary } from './method.ts'
export type { Call, Method, Methods, StreamingCall } from './method.ts'
export { serveGrpc, type ServeInit } from './serve-grpc.ts'
export { answerJson } from './answer-json.ts'
