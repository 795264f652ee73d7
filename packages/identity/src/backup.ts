/**
 * Backs up a node's identity in one file: "MYCELBAK", then canonical CBOR `{version, costLog2,
 * salt, nonce, sealed}`. `sealed` holds the records and facts, encrypted with AES-256-GCM and
 * followed by the tag. The key is scrypt (RFC 7914; r = 8, p = 1) of the passphrase. All other
 * fields are authenticated as associated data.
 */
import type { AbortOptions, Random } from '@mycelium/interface'
import { concatBytes } from '@mycelium/interface/bytes'
import { createSystemRandom } from '@mycelium/interface/system'
import { FACTS_MAX } from './constants.ts'
import { Fields } from './core/fields.ts'
import { BackupForeignError, BackupNotEmptyError } from './disk-errors.ts'
import { DocumentError } from './errors.ts'
import { COST_LOG2, readSealed, seal, type Sealed, TAG_BYTES, unseal } from './passphrase.ts'
import {
  FACT_BYTES_MAX,
  type IdentityStore,
  RECORD_BYTES_MAX,
  RECORD_NAMES,
  type RecordName,
} from './store.ts'
import { decodeCanonical, encodeCanonical } from './wire.ts'

const MAGIC = Buffer.from('MYCELBAK')
const VERSION = 1
/**
 * The maximum backup size. A record has at most 1 MiB; thousands of nodes need a few MiB of facts.
 */
const BACKUP_BYTES_MAX: number = 2 ** 27

/**
 * Returns an encrypted backup of `store`. Anyone with it and the passphrase can act as this node.
 *
 * @param passphrase - 1..1,024 bytes of UTF-8 after NFKC
 */
export async function packIdentity(
  {
    store,
    random = createSystemRandom(),
  }: { readonly store: IdentityStore; readonly random?: Random },
  { passphrase }: { readonly passphrase: string },
  options: AbortOptions = {},
): Promise<Uint8Array> {
  const records: Record<string, Uint8Array> = {}
  for (const name of RECORD_NAMES) {
    const bytes = await store.read(name, options)
    if (bytes !== undefined) records[name] = bytes
  }
  const plain = encodeCanonical({ records, facts: await store.facts(options) })
  const open = { version: VERSION, costLog2: COST_LOG2 }
  const sealed = await seal(plain, open, { passphrase, random }, options)
  return concatBytes([MAGIC, encodeCanonical(sealed)])
}

/**
 * Restores a backup from {@link packIdentity} into `store`, which must not hold a member.
 *
 * @throws {BackupForeignError} the file is not a backup, is damaged, or has a newer version
 * @throws {PassphraseWrongError} the passphrase is wrong or the backup was modified
 * @throws {BackupNotEmptyError} the store holds a member and was left unchanged
 */
export async function unpackIdentity(
  { store }: { readonly store: IdentityStore },
  { backup, passphrase }: { readonly backup: Uint8Array; readonly passphrase: string },
  options: AbortOptions = {},
): Promise<void> {
  const { records, facts } = readPlain(await unseal(readFile(backup), passphrase, options))
  if ((await store.read('certificate', options)) !== undefined) throw new BackupNotEmptyError()
  await store.replaceFacts(facts, options)
  // The certificate is written last, because it makes the node a member.
  const names = RECORD_NAMES.filter((name) => name !== 'certificate')
  for (const name of [...names, 'certificate' as const]) {
    const bytes = records.get(name)
    if (bytes === undefined) await store.remove(name, options)
    else await store.write(name, bytes, options)
  }
}

function readFile(backup: Uint8Array): Sealed {
  const file = Buffer.from(backup)
  if (!file.subarray(0, MAGIC.length).equals(MAGIC)) {
    throw new BackupForeignError('it does not start with the backup header')
  }
  const bytes = Uint8Array.from(file.subarray(MAGIC.length))
  return asBackup(() => {
    const fields = new Fields('backup', decodeCanonical(bytes, { bytesMax: BACKUP_BYTES_MAX }))
    const version = fields.integer('version', { max: 2 ** 32 })
    if (version !== VERSION) {
      throw new BackupForeignError(`it is of version ${version}, expected ${VERSION}`)
    }
    return readSealed(fields, { version }, { min: TAG_BYTES, max: BACKUP_BYTES_MAX })
  })
}

interface Plain {
  readonly records: ReadonlyMap<RecordName, Uint8Array>
  readonly facts: readonly Uint8Array[]
}

function readPlain(bytes: Uint8Array): Plain {
  return asBackup(() => {
    const fields = new Fields('backup', decodeCanonical(bytes, { bytesMax: BACKUP_BYTES_MAX }))
    const records = new Map<RecordName, Uint8Array>()
    fields.map('records', (inner) => {
      for (const name of RECORD_NAMES) {
        if (inner.has(name)) records.set(name, inner.bytes(name, { max: RECORD_BYTES_MAX }))
      }
    })
    const facts = fields.list('facts', { max: FACTS_MAX }).map((fact) => {
      if (fact instanceof Uint8Array && fact.length <= FACT_BYTES_MAX) return fact
      throw new BackupForeignError('a fact is malformed')
    })
    fields.end()
    return { records, facts }
  })
}

function asBackup<T>(read: () => T): T {
  try {
    return read()
  } catch (cause) {
    if (!(cause instanceof DocumentError)) throw cause
    throw new BackupForeignError(cause.message, { cause })
  }
}
