import { createPrivateKey, randomUUID } from 'node:crypto'
import { link, lstat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { makeFolders, makePrivate, readPrivateFile, removeFile, replaceFile } from '@mycelium/disk'
import { checkType } from '@mycelium/interface/arguments'
import { KeyFileError } from '../errors.ts'
import { certify, createNodeCertificate, type NodeCertificate } from '../self-signed-certificate.ts'

/** The subject of the certificate. Peers look only at its key. */
const SUBJECT = 'mycelium'
/** An Ed25519 key has 119 bytes as PEM. */
const FILE_BYTES_MAX = 4_096

/**
 * Loads the private key in the file `path`, or first creates the file with mode 0600. Processes
 * that race to create it get the same key. Tell peers its `fingerprint`.
 *
 * It takes away the group's permissions, which a volume's mount may have added. Rejects with
 * `ERR_RHIZOMORPH_KEY_FILE` if the file holds no Ed25519 key as PEM, and with
 * `ERR_DISK_UNSAFE_PATH` if another user owns it or all can access it. It never replaces a file.
 */
export async function loadOrCreateKey(path: string): Promise<NodeCertificate> {
  checkType('path', path, 'string')
  if (path === '') throw new RangeError('path must name a file, got ""')
  // A key that every user could read may be known, so its owner has to decide about it.
  const found = await lstat(path).catch(() => undefined)
  if (found !== undefined && (found.mode & 0o007) === 0) await makePrivate(path)
  const pem = await readPrivateFile(path, FILE_BYTES_MAX)
  if (pem === undefined) {
    await createKeyFile(path)
    return await loadOrCreateKey(path)
  }
  try {
    const key = createPrivateKey(pem)
    if (key.asymmetricKeyType === 'ed25519') return certify(SUBJECT, key)
    throw new TypeError(`its type is ${key.asymmetricKeyType}`)
  } catch (cause) {
    throw new KeyFileError(path, { cause })
  }
}

async function createKeyFile(path: string): Promise<void> {
  const temporary = `${path}.${randomUUID()}`
  await makeFolders(dirname(path))
  await replaceFile(temporary, Buffer.from(createNodeCertificate(SUBJECT).privateKey))
  try {
    // Unlike a rename, a link cannot replace a key that another process has begun to use.
    await link(temporary, path)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  } finally {
    await removeFile(temporary) // This also makes the link durable.
  }
}
