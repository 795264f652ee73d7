/** Creates and unlocks a repository: its key files, and its file `config`. */
import { randomBytes } from 'node:crypto'
import type { AbortOptions } from '@mycelium/interface'
import { Cipher, KEY_BYTES } from './cipher.ts'
import { KEYS_MAX } from './constants.ts'
import { choosePolynomial } from './core/polynomial.ts'
import {
  BackupDamagedError,
  BackupExistsError,
  BackupFormatError,
  BackupNotFoundError,
  BackupPassphraseError,
} from './errors.ts'
import { encodeKeyFile, openKeyFile } from './key-file.ts'
import { CONFIG, idOf, pathOf, type Target } from './target.ts'

/** The version of restic's format that has compression. restic reads it from 0.14 on. */
const VERSION = 2

/** Creates a repository, or finishes one whose creation was interrupted. Returns its master key. */
export async function initialize(
  target: Target,
  passphrase: string,
  options: AbortOptions,
): Promise<Cipher> {
  // restic trims the content of a password file, and could never be given such a passphrase.
  if (!/^\P{Cc}+$/u.test(passphrase) || passphrase !== passphrase.trim())
    throw new RangeError('passphrase must be one line of text, without spaces at its ends')
  const exists = new BackupExistsError(`there is a repository at ${target.url} already`)
  if (await target.read(CONFIG, options)) throw exists
  if ((await target.list('snapshots', options)).length > 0) throw exists

  let cipher = await findKey(target, passphrase, () => true, options)
  if (cipher === undefined) {
    if ((await target.list('keys', options)).length > 0) throw exists
    cipher = new Cipher(randomBytes(KEY_BYTES))
    await target.add('keys', await encodeKeyFile(cipher, passphrase), options)
  }
  const config = {
    version: VERSION,
    id: randomBytes(32).toString('hex'),
    chunker_polynomial: choosePolynomial(() => randomBytes(8).readBigUInt64LE()).toString(16),
  }
  await target.write(CONFIG, cipher.seal(Buffer.from(JSON.stringify(config))), options)
  return cipher
}

/** Returns the master key of an existing repository. */
export async function unlock(
  target: Target,
  passphrase: string,
  options: AbortOptions,
): Promise<Cipher> {
  const { url } = target
  const sealed = await target.read(CONFIG, options)
  if (sealed === undefined) throw new BackupNotFoundError('repository', url)
  let isPassphraseRight = false
  const opensConfig = (cipher: Cipher): boolean => {
    isPassphraseRight = true
    return cipher.open(sealed) !== undefined
  }
  const cipher = await findKey(target, passphrase, opensConfig, options)
  const config = cipher?.open(sealed)
  if (cipher === undefined || config === undefined) {
    if (isPassphraseRight) throw new BackupDamagedError(url, CONFIG, 'has changed')
    if ((await target.list('keys', options)).length > 0) throw new BackupPassphraseError(url)
    throw new BackupDamagedError(url, 'keys', 'is empty')
  }
  const { version } = JSON.parse(config.toString()) as { readonly version: number }
  if (version === VERSION) return cipher
  const remedy = version < VERSION ? 'run restic migrate upgrade_repo_v2' : 'update this program'
  throw new BackupFormatError(`the repository at ${url} has version ${version}: ${remedy}`)
}

/**
 * Returns the first master key that the passphrase opens and `isWanted` accepts. If there is none,
 * a damaged key file is reported, because it may be the one for this passphrase.
 */
async function findKey(
  target: Target,
  passphrase: string,
  isWanted: (cipher: Cipher) => boolean,
  options: AbortOptions,
): Promise<Cipher | undefined> {
  let damage: BackupDamagedError | undefined
  for (const id of (await target.list('keys', options)).slice(0, KEYS_MAX)) {
    const path = pathOf('keys', id)
    const bytes = await target.read(path, options)
    if (bytes === undefined) continue
    const cipher = await openKeyFile(bytes, passphrase).catch((cause: unknown) => {
      damage = new BackupDamagedError(target.url, path, 'is no usable key', { cause })
    })
    if (cipher && isWanted(cipher)) return cipher
    if (idOf(bytes) !== id) damage = new BackupDamagedError(target.url, path, 'has changed')
  }
  if (damage) throw damage
  return undefined
}
