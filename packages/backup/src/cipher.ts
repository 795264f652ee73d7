/** restic's authenticated encryption: AES-256-CTR and Poly1305-AES, as IV, ciphertext and MAC. */
import { createCipheriv, randomBytes, timingSafeEqual } from 'node:crypto'
import { poly1305 } from '@noble/ciphers/_poly1305.js'

const IV_BYTES = 16
const MAC_BYTES = 16
const OVERHEAD_BYTES = IV_BYTES + MAC_BYTES
export const KEY_BYTES = 64

export class Cipher {
  /** The key of AES-256. */
  readonly encrypt: Buffer
  /** The two halves of the key of Poly1305-AES, under the names that its paper gives them. */
  readonly k: Buffer
  readonly r: Buffer

  /** @param key - the three keys in the order of the fields */
  constructor(key: Buffer) {
    this.encrypt = key.subarray(0, 32)
    this.k = key.subarray(32, 48)
    this.r = key.subarray(48, KEY_BYTES)
  }

  seal(plain: Uint8Array): Buffer {
    const iv = randomBytes(IV_BYTES)
    const secret = this.#crypt(iv, plain)
    return Buffer.concat([iv, secret, this.#mac(iv, secret)])
  }

  /** Returns undefined if the data is damaged, or was sealed with another key. */
  open(sealed: Uint8Array): Buffer | undefined {
    if (sealed.length < OVERHEAD_BYTES) return undefined
    const [iv, secret] = [sealed.subarray(0, IV_BYTES), sealed.subarray(IV_BYTES, -MAC_BYTES)]
    const isWhole = timingSafeEqual(this.#mac(iv, secret), sealed.subarray(-MAC_BYTES))
    return isWhole ? this.#crypt(iv, secret) : undefined
  }

  #crypt(iv: Uint8Array, bytes: Uint8Array): Buffer {
    return createCipheriv('aes-256-ctr', this.encrypt, iv).update(bytes)
  }

  #mac(iv: Uint8Array, secret: Uint8Array): Uint8Array {
    const pad = createCipheriv('aes-128-ecb', this.k, null).update(iv)
    return poly1305(secret, Buffer.concat([this.r, pad]))
  }
}
