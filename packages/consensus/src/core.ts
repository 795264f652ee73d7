/**
 * The codecs for canonical CBOR, with which other packages declare their formats. They do no I/O.
 *
 * @packageDocumentation
 */
export {
  bytes,
  type Codec,
  decode,
  encode,
  integer,
  list,
  oneOf,
  optional,
  pair,
  struct,
  text,
  union,
} from './wire.ts'
