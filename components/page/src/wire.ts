/**
 * The protocol between the page and its node. `POST /commands/NAME` takes a command's input, and
 * responds with one JSON value per line. It needs no WebSocket, which Safari may refuse on a
 * certificate that was accepted by hand.
 */

/** The interval of the empty lines that show that the node is alive. */
export const HEARTBEAT_MS = 2_000

/** What `POST /streams/ID` passes to a running command. Bytes are in base64. */
export type StreamInput = { readonly message: object } | { readonly bytes: string }

/** A line of the response. The first names the stream, and the last has the result or error. */
export type CommandLine =
  | { readonly stream: string }
  | StreamInput
  | { readonly result: unknown }
  | { readonly error: { readonly code: string; readonly message: string } }
