import { type KeyObject, randomBytes, sign } from 'node:crypto'

const SEQUENCE = 0x30
const SET = 0x31
const INTEGER = 0x02
const BIT_STRING = 0x03
const UTF8_STRING = 0x0c
const UTC_TIME = 0x17
const GENERALIZED_TIME = 0x18
/** `[0]` around the version. */
const CONTEXT_0 = 0xa0
/** `[3]` around the extensions. */
const CONTEXT_3 = 0xa3
const SERIAL_BYTES = 16
const COMMON_NAME_BYTES_MAX = 64
/** RFC 5280, section 4.1.2.5: earlier years have two digits. */
const GENERALIZED_FROM_YEAR = 2050

/** AlgorithmIdentifier of Ed25519 (RFC 8410, section 3): OID 1.3.101.112 without parameters. */
const ED25519 = Buffer.from('300506032b6570', 'hex')
/** OID 2.5.4.3, commonName. */
const COMMON_NAME = Buffer.from('0603550403', 'hex')
/** The extension basicConstraints (RFC 5280, section 4.2.1.9): critical, cA, no CA below it. */
const IS_AUTHORITY = Buffer.from('30120603551d130101ff040830060101ff020100', 'hex')

export interface CertificateInit {
  readonly subject: string
  readonly issuer: string
  /** Of the subject: Ed25519. */
  readonly publicKey: KeyObject
  /** Of the issuer: Ed25519. */
  readonly issuerKey: KeyObject
  /** Milliseconds since 1970. Absent: without end. */
  readonly validity?: { readonly from: number; readonly until: number }
  /** It may sign others, for those who verify chains. @default false */
  readonly isAuthority?: boolean
}

/**
 * A certificate (RFC 5280), as PEM.
 *
 * @throws {RangeError} a name has not 1 to 64 bytes
 */
export function buildCertificate(init: CertificateInit): string {
  const { subject, issuer, publicKey, issuerKey, validity } = init
  const serial = randomBytes(SERIAL_BYTES)
  serial.writeUInt8((serial.readUInt8(0) & 0x3f) | 0x40, 0) // positive and of full length
  const body = der(
    SEQUENCE,
    der(CONTEXT_0, der(INTEGER, Buffer.of(2))),
    der(INTEGER, serial),
    ED25519,
    distinguishedName(issuer),
    validity === undefined
      ? endless()
      : der(SEQUENCE, timeOf(validity.from), timeOf(validity.until)),
    distinguishedName(subject),
    publicKey.export({ type: 'spki', format: 'der' }),
    ...(init.isAuthority ? [der(CONTEXT_3, der(SEQUENCE, IS_AUTHORITY))] : []),
  )
  const signature = der(BIT_STRING, Buffer.of(0), sign(null, body, issuerKey))
  return pem('CERTIFICATE', der(SEQUENCE, body, ED25519, signature))
}

function distinguishedName(commonName: string): Buffer {
  const bytes = Buffer.from(commonName)
  if (bytes.byteLength < 1 || bytes.byteLength > COMMON_NAME_BYTES_MAX) {
    throw new RangeError(
      `name must have 1..${COMMON_NAME_BYTES_MAX} bytes, got ${bytes.byteLength}`,
    )
  }
  return der(SEQUENCE, der(SET, der(SEQUENCE, COMMON_NAME, der(UTF8_STRING, bytes))))
}

/** Section 4.1.2.5: the last value means that there is no end. No clock is needed. */
function endless(): Buffer {
  return der(
    SEQUENCE,
    der(UTC_TIME, Buffer.from('000101000000Z')),
    der(GENERALIZED_TIME, Buffer.from('99991231235959Z')),
  )
}

function timeOf(unixMs: number): Buffer {
  const date = new Date(unixMs)
  const digits = date.toISOString().replaceAll(/[-:T]|\.\d+/g, '') // 20260102030405Z
  if (date.getUTCFullYear() >= GENERALIZED_FROM_YEAR) {
    return der(GENERALIZED_TIME, Buffer.from(digits))
  }
  return der(UTC_TIME, Buffer.from(digits.slice(2)))
}

/** One DER element (X.690): tag, length, content. */
function der(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(contents)
  const { byteLength } = content
  if (byteLength < 0x80) return Buffer.concat([Buffer.of(tag, byteLength), content])
  const hex = byteLength.toString(16)
  const length = Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex')
  return Buffer.concat([Buffer.of(tag, 0x80 | length.byteLength), length, content])
}

function pem(label: string, bytes: Buffer): string {
  const lines = bytes.toString('base64').match(/.{1,64}/g) ?? []
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ''].join('\n')
}
