/** The server's side of the handshake of RFB 3.3, 3.7 and 3.8, with a password (RFC 6143, 7.1). */
import { createCipheriv, randomBytes, randomInt, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import type { Duplex } from 'node:stream'
import { encodeText, SECURITY, u32, VERSION } from '../../../core/screen/rfb.ts'

/** How long a person has to enter the password. */
const LOGIN_MS_MAX = 120_000
/** VNC uses only 8 characters of a password. These do not look alike, and give 46 bits. */
const PASSWORD = { length: 8, letters: 'abcdefghijkmnpqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789' }
const CHALLENGE_BYTES = 16

export function createPassword(): string {
  const { length, letters } = PASSWORD
  return Array.from({ length }, () => letters[randomInt(letters.length)]).join('')
}

/** Encrypts a challenge by DES. The key is the password, with the bits of each byte reversed. */
export function responseTo(challenge: Uint8Array, password: string): Buffer {
  const key = Buffer.from(password).map((byte) => {
    let reversed = 0
    for (let bit = 0; bit < 8; bit++) reversed = (reversed << 1) | ((byte >> bit) & 1)
    return reversed
  })
  // OpenSSL 3 has DES only as Triple DES, which is the same with three equal keys.
  return createCipheriv('des-ede3', Buffer.concat([key, key, key]), null).update(challenge)
}

/** Returns true once a viewer has proved the password and sent its ClientInit. */
export async function admitViewer(viewer: Duplex, password: string): Promise<boolean> {
  const challenge = randomBytes(CHALLENGE_BYTES)
  const expected = responseTo(challenge, password)
  const late = setTimeout(() => viewer.destroy(), LOGIN_MS_MAX)
  const ask = (bytes: Iterable<number>, count: number): Promise<Buffer> => {
    viewer.write(Uint8Array.from(bytes))
    return readExactly(viewer, count)
  }
  try {
    const version = /^RFB 003\.(\d{3})\n$/.exec(String(await ask(VERSION, VERSION.length)))
    if (version === null) return false
    const minor = Number(version[1])
    if (minor !== 7 && minor !== 8) viewer.write(Uint8Array.from(u32(SECURITY.password)))
    else if ((await ask([1, SECURITY.password], 1))[0] !== SECURITY.password) return false
    const isRight = timingSafeEqual(await ask(challenge, CHALLENGE_BYTES), expected)
    const reason = minor === 8 ? encodeText('The password is wrong.') : []
    if (isRight) await ask(u32(0), 1)
    else await new Promise((sent) => viewer.write(Uint8Array.of(...u32(1), ...reason), sent))
    return isRight
  } catch {
    return false // the viewer has left
  } finally {
    clearTimeout(late)
  }
}

/** Reads `count` bytes, and leaves the rest in the stream. Rejects if the stream closes first. */
export async function readExactly(stream: Duplex, count: number): Promise<Buffer> {
  const closed = new AbortController()
  const abort = (): void => closed.abort()
  if (stream.on('close', abort).destroyed) abort()
  let bytes = Buffer.alloc(0)
  while (bytes.length < count) {
    const ready = Math.min(count - bytes.length, stream.readableLength || 1)
    const part = stream.read(ready) as Buffer | null
    if (part === null) await once(stream, 'readable', closed)
    else bytes = Buffer.concat([bytes, part])
  }
  stream.off('close', abort)
  return bytes
}
