/** A key file holds the repository's master key, encrypted with a key from a passphrase. */
import { randomBytes, scrypt } from 'node:crypto'
import { Cipher, KEY_BYTES } from './cipher.ts'

interface Cost {
  readonly N: number
  readonly r: number
  readonly p: number
}

/** The cost of scrypt (RFC 7914) for a new key: 32 MiB, which a Raspberry Pi can spare. */
const COST: Cost = { N: 2 ** 15, r: 8, p: 3 }
/** The highest cost of a key that is opened. A key file is not authenticated before that. */
const MEMORY_BYTES_MAX = 2 ** 30
const WORK_MAX = 2 ** 26
const SALT_BYTES = 64

export async function encodeKeyFile(master: Cipher, passphrase: string): Promise<Buffer> {
  const salt = randomBytes(SALT_BYTES)
  const mac = { k: master.k.toString('base64'), r: master.r.toString('base64') }
  const keys = Buffer.from(JSON.stringify({ mac, encrypt: master.encrypt.toString('base64') }))
  const data = (await derive(passphrase, salt, COST)).seal(keys).toString('base64')
  // These fields are not encrypted, so they name no machine or user.
  const origin = { created: new Date().toISOString(), username: 'mycelium', hostname: 'mycelium' }
  const file = { ...origin, kdf: 'scrypt', ...COST, salt: salt.toString('base64'), data }
  return Buffer.from(JSON.stringify(file))
}

/** Returns the master key, or undefined for another passphrase. Rejects for a malformed file. */
export async function openKeyFile(bytes: Buffer, passphrase: string): Promise<Cipher | undefined> {
  type File = Cost & Readonly<Record<'kdf' | 'salt' | 'data', string>>
  const { kdf, N, r, p, salt, data } = JSON.parse(bytes.toString()) as File
  if (kdf !== 'scrypt' || !(N * r * p <= WORK_MAX)) throw new RangeError('unsupported parameters')
  const user = await derive(passphrase, Buffer.from(salt, 'base64'), { N, r, p })
  const keys = user.open(Buffer.from(data, 'base64'))
  if (keys === undefined) return undefined
  type Keys = { readonly encrypt: string; readonly mac: Readonly<Record<'k' | 'r', string>> }
  const { encrypt, mac } = JSON.parse(keys.toString()) as Keys
  return new Cipher(Buffer.concat([encrypt, mac.k, mac.r].map((one) => Buffer.from(one, 'base64'))))
}

function derive(passphrase: string, salt: Buffer, cost: Cost): Promise<Cipher> {
  return new Promise((resolve, reject) => {
    scrypt(passphrase, salt, KEY_BYTES, { ...cost, maxmem: MEMORY_BYTES_MAX }, (error, key) => {
      if (error === null) resolve(new Cipher(key))
      else reject(error)
    })
  })
}
