/**
 * Writes X.509 certificates for TLS, which `node:crypto` can read but not create. They are
 * unrelated to the membership certificates of this package, and this module loads none of its code.
 *
 * @packageDocumentation
 */
import { createPublicKey, hash, type KeyObject, randomBytes, sign, verify } from 'node:crypto'
import { isIPv4, isIPv6 } from 'node:net'
import { ipv4Bytes } from '@mycelium/interface/ipv4'

const SEQUENCE = 0x30
const SET = 0x31
const INTEGER = 0x02
const BIT_STRING = 0x03
const OCTET_STRING = 0x04
const OBJECT_ID = 0x06
const UTF8_STRING = 0x0c
const UTC_TIME = 0x17
const GENERALIZED_TIME = 0x18
/** `[0]` around the version, and around permitted subtrees. */
const CONTEXT_0 = 0xa0
/** `[3]` around the extensions. */
const CONTEXT_3 = 0xa3
/** Sections 4.2.1.1 and 4.2.1.6: keyIdentifier, dNSName, iPAddress. */
const KEY_ID = 0x80
const DNS_NAME = 0x82
const IP_ADDRESS = 0x87
const KEY_ID_BYTES = 20
const SERIAL_BYTES = 16
const NAME_BYTES_MAX = 64
/** RFC 5280, section 4.1.2.5: earlier years have two digits. */
const GENERALIZED_FROM_YEAR = 2050

/** AlgorithmIdentifier of Ed25519 (RFC 8410, section 3): OID 1.3.101.112 without parameters. */
const ED25519 = Buffer.from('300506032b6570', 'hex')
/** That of ECDSA with SHA-256 (RFC 5758, section 3.2): OID 1.2.840.10045.4.3.2. */
const ECDSA_SHA256 = Buffer.from('300a06082a8648ce3d040302', 'hex')
/** The start and the length of a SubjectPublicKeyInfo for P-256 (RFC 5480). */
const P256_KEY_START = Buffer.from('3059301306072a8648ce3d020106082a8648ce3d030107034200', 'hex')
const P256_KEY_BYTES = 91
/** OID 1.2.840.113549.1.9.14, extensionRequest (RFC 2985, section 5.4.2). */
const EXTENSION_REQUEST = Buffer.from('06092a864886f70d01090e', 'hex')
/** OID 2.5.4.3, commonName. */
const COMMON_NAME = Buffer.from('0603550403', 'hex')
/** OID 2.5.4.10, organizationName. */
const ORGANIZATION = Buffer.from('060355040a', 'hex')
/** The extension basicConstraints (RFC 5280, section 4.2.1.9): critical, cA, no CA below it. */
const IS_AUTHORITY = Buffer.from('30120603551d130101ff040830060101ff020100', 'hex')
/** The same, with at most one CA below it. */
const IS_ROOT = Buffer.from('30120603551d130101ff040830060101ff020101', 'hex')
/** keyUsage (4.2.1.3): critical, keyCertSign. extKeyUsage (4.2.1.12): serverAuth, clientAuth. */
const USAGES = {
  authority: Buffer.from('300e0603551d0f0101ff040403020204', 'hex'),
  server: Buffer.from('30130603551d25040c300a06082b06010505070301', 'hex'),
  client: Buffer.from('30130603551d25040c300a06082b06010505070302', 'hex'),
}
/** Last numbers of the OIDs below 2.5.29. */
const EXTENSIONS = {
  subjectKeyIdentifier: 14,
  subjectAltName: 17,
  nameConstraints: 30,
  authorityKeyIdentifier: 35,
}

export interface CertificateInit {
  readonly subject: string
  /** Of the subject, which Kubernetes takes for its group. */
  readonly organization?: string
  readonly issuer: string
  /** Of the subject. */
  readonly publicKey: KeyObject
  /** Of the issuer: Ed25519 or P-256. */
  readonly issuerKey: KeyObject
  /** Milliseconds since 1970. Absent: without end. */
  readonly validity?: { readonly from: number; readonly until: number }
  /** It may sign others, for those who verify chains. @default false */
  readonly isAuthority?: boolean
  /** It serves for this alone, and has all that strict verifiers ask for. */
  readonly usage?: 'authority' | 'server' | 'client'
  /** Names, in ASCII, and addresses by which a server is reached. */
  readonly hosts?: readonly string[]
  /** For an authority: the only domains and IPv4 subnets (`10.0.0.0/8`) that it may sign for. */
  readonly permitted?: readonly string[]
  /** For an authority: it may sign an intermediate one. @default false */
  readonly isRoot?: boolean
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
  const isEcdsa = issuerKey.asymmetricKeyType === 'ec'
  const algorithm = isEcdsa ? ECDSA_SHA256 : ED25519
  const extensions = extensionsOf(init)
  const body = der(
    SEQUENCE,
    der(CONTEXT_0, der(INTEGER, Buffer.of(2))),
    der(INTEGER, serial),
    algorithm,
    distinguishedName(issuer),
    validity === undefined
      ? endless()
      : der(SEQUENCE, timeOf(validity.from), timeOf(validity.until)),
    distinguishedName(subject, init.organization),
    publicKey.export({ type: 'spki', format: 'der' }),
    ...(extensions.length > 0 ? [der(CONTEXT_3, der(SEQUENCE, ...extensions))] : []),
  )
  const signature = der(BIT_STRING, Buffer.of(0), sign(isEcdsa ? 'sha256' : null, body, issuerKey))
  return pem('CERTIFICATE', der(SEQUENCE, body, algorithm, signature))
}

/**
 * Checks that a request (RFC 2986) asks for exactly this subject and these hosts, for a P-256 key
 * that has signed it. The request is compared with one that is built here, so no parser can read
 * more into it.
 *
 * @returns its key, and the request without any text around it; undefined for any other request
 */
export function checkRequest(
  text: string,
  { subject, hosts }: { readonly subject: string; readonly hosts: readonly string[] },
): { readonly publicKey: KeyObject; readonly request: string } | undefined {
  const given = Buffer.from(/REQUEST-----([^-]*)-----END/.exec(text)?.[1] ?? '', 'base64')
  const key = given.subarray(given.indexOf(P256_KEY_START)).subarray(0, P256_KEY_BYTES)
  const names = extensionOf('subjectAltName', der(SEQUENCE, ...hosts.map(generalName)))
  const attributes = der(
    CONTEXT_0,
    der(SEQUENCE, EXTENSION_REQUEST, der(SET, der(SEQUENCE, names))),
  )
  const body = der(
    SEQUENCE,
    der(INTEGER, Buffer.of(0)),
    distinguishedName(subject),
    key,
    attributes,
  )
  // The bit string has three bytes before the signature.
  const signature = given.subarray(given.indexOf(body) + body.length + ECDSA_SHA256.length + 3)
  if (!given.equals(der(SEQUENCE, body, ECDSA_SHA256, der(BIT_STRING, Buffer.of(0), signature))))
    return undefined
  try {
    const publicKey = createPublicKey({ key, type: 'spki', format: 'der' })
    if (!verify('sha256', body, publicKey, signature)) return undefined
    return { publicKey, request: pem('CERTIFICATE REQUEST', given) }
  } catch {
    return undefined // the key is not a point of the curve
  }
}

function extensionOf(name: keyof typeof EXTENSIONS, value: Buffer): Buffer {
  const id = der(OBJECT_ID, Buffer.of(0x55, 0x1d, EXTENSIONS[name]))
  return der(SEQUENCE, id, der(OCTET_STRING, value))
}

function extensionsOf(init: CertificateInit): Buffer[] {
  const { isAuthority, usage, hosts = [], publicKey, issuerKey } = init
  const constraints = init.isRoot ? IS_ROOT : IS_AUTHORITY
  const extensions: Buffer[] = isAuthority || usage === 'authority' ? [constraints] : []
  const add = (name: keyof typeof EXTENSIONS, value: Buffer): void => {
    extensions.push(extensionOf(name, value))
  }
  if (usage !== undefined) {
    extensions.push(USAGES[usage])
    add('subjectKeyIdentifier', der(OCTET_STRING, keyIdOf(publicKey)))
    add('authorityKeyIdentifier', der(SEQUENCE, der(KEY_ID, keyIdOf(createPublicKey(issuerKey)))))
  }
  if (hosts.length > 0) add('subjectAltName', der(SEQUENCE, ...hosts.map(generalName)))
  if (init.permitted)
    add('nameConstraints', der(SEQUENCE, der(CONTEXT_0, ...init.permitted.map(subtreeOf))))
  return extensions
}

/** Encodes a GeneralSubtree (section 4.2.1.10). */
function subtreeOf(text: string): Buffer {
  const [host = '', prefixLength] = text.split('/')
  if (prefixLength === undefined) return der(SEQUENCE, generalName(host))
  const mask = Buffer.alloc(4)
  mask.writeUInt32BE(2 ** 32 - 2 ** (32 - Number(prefixLength)))
  return der(SEQUENCE, der(IP_ADDRESS, ipv4Bytes(host), mask))
}

function keyIdOf(publicKey: KeyObject): Buffer {
  const digest = hash('sha256', publicKey.export({ type: 'spki', format: 'der' }), 'buffer')
  return digest.subarray(0, KEY_ID_BYTES)
}

function generalName(host: string): Buffer {
  if (isIPv4(host)) return der(IP_ADDRESS, ipv4Bytes(host))
  if (!isIPv6(host)) return der(DNS_NAME, Buffer.from(host))
  // As a URL has it: all in hexadecimal digits, with `::` at most once.
  const halves = new URL(`http://[${host}]`).hostname.slice(1, -1).split('::')
  const [head = '', tail = ''] = halves.map((half) =>
    half
      .split(':')
      .map((group) => group.padStart(4, '0'))
      .join(''),
  )
  return der(IP_ADDRESS, Buffer.from(head + tail.padStart(32 - head.length, '0'), 'hex'))
}

function distinguishedName(commonName: string, organization?: string): Buffer {
  const before = organization === undefined ? [] : [attribute(ORGANIZATION, organization)]
  return der(SEQUENCE, ...before, attribute(COMMON_NAME, commonName))
}

function attribute(type: Buffer, name: string): Buffer {
  const bytes = Buffer.from(name)
  if (bytes.byteLength < 1 || bytes.byteLength > NAME_BYTES_MAX) {
    throw new RangeError(`name must have 1..${NAME_BYTES_MAX} bytes, got ${bytes.byteLength}`)
  }
  return der(SET, der(SEQUENCE, type, der(UTF8_STRING, bytes)))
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
