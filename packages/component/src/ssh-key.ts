/** Reads SSH public keys as people save them. */
import { UsageError } from './errors.ts'

const RSA_BITS_MIN = 2_048
/** The supported types, each with the number of fields in its keys. */
const FIELD_COUNTS = new Map([
  ['ssh-ed25519', 2],
  ['ssh-rsa', 3],
  ...[256, 384, 521].map((bits) => [`ecdsa-sha2-nistp${bits}`, 3] as const),
])
/** The form of RFC 4716, in which PuTTY saves a public key. */
const WRAPPED = /^---- BEGIN SSH2 PUBLIC KEY ----\n(.*)\n---- END SSH2 PUBLIC KEY ----$/s

/**
 * Returns the one public key in a file, as its type and its bytes.
 * @throws {UsageError} if there is no such key, or if it is weak or not supported
 */
export function readPublicKey(text: string): { readonly type: string; readonly bytes: Buffer } {
  if (/PRIVATE KEY|PuTTY-User-Key-File/.test(text))
    throw new UsageError('this is a private key: give the public one, whose name ends in .pub')
  const lines = text.split(/[\r\n]+/).map((line) => line.trim())
  const content = lines.filter((line) => line && !line.startsWith('#')).join('\n')
  const encoded =
    WRAPPED.exec(content)?.[1]
      ?.replaceAll('\\\n', '')
      .replaceAll(/^.*:.*$/gm, '') ?? /^["']?[\w@.-]+[ \t]+(AAAA[\w+/=]+).*$/.exec(content)?.[1]
  if (encoded === undefined)
    throw new UsageError('give one public key without options, as in ~/.ssh/id_ed25519.pub')
  const bytes = Buffer.from(encoded, 'base64')
  const fields = fieldsOf(bytes)
  const type = fields[0]?.toString() ?? ''
  if (!FIELD_COUNTS.has(type))
    throw new UsageError('the key must be Ed25519, ECDSA or RSA, and no certificate or FIDO key')
  const length = fields.reduce((sum, field) => sum + 4 + field.length, 0)
  if (fields.length !== FIELD_COUNTS.get(type) || length !== bytes.length)
    throw new UsageError('the key is incomplete: copy it again')
  const modulus = BigInt(`0x0${fields.at(-1)?.toString('hex')}`)
  if (type === 'ssh-rsa' && modulus.toString(2).length < RSA_BITS_MIN)
    throw new UsageError(`an RSA key needs at least ${RSA_BITS_MIN} bits`)
  return { type, bytes }
}

/** Like {@link readPublicKey}, but returns a line for `authorized_keys`, without a comment. */
export function publicKeyLine(text: string): string {
  const { type, bytes } = readPublicKey(text)
  return `${type} ${bytes.toString('base64')}`
}

/** Returns the complete fields of a key. Each follows its length (RFC 4251, section 5). */
function fieldsOf(bytes: Buffer): Buffer[] {
  const fields: Buffer[] = []
  for (let at = 0; at + 4 <= bytes.length;) {
    const end = at + 4 + bytes.readUInt32BE(at)
    if (end <= bytes.length) fields.push(bytes.subarray(at + 4, end))
    at = end
  }
  return fields
}
