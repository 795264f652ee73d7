/** The CA that a project's guest trusts. Only full nodes can decrypt its key. */
import { createPrivateKey, generateKeyPairSync, randomBytes } from 'node:crypto'
import { NEEDS_FULL_NODE, type NodeContext, NotReadyError } from '@mycelium/component'
import {
  fullNodeHolders,
  openSharedKey,
  type SharedKey,
  shareKey,
} from '@mycelium/component/records'
import { buildCertificate } from '@mycelium/identity/x509'
import type { ProjectRecord } from './store.ts'

/**
 * The lifetime of a client certificate: enough for one handshake, even if the guest's clock is
 * fast.
 */
const CERTIFICATE_MS = 10 * 60_000
const KEY_FORM = { type: 'pkcs8', format: 'der' } as const

export type KeyDeps = Pick<NodeContext, 'membership' | 'seed' | 'clock'>

/** @throws {NotReadyError} if this is not a full node */
export function checkFullNode({ membership }: KeyDeps): void {
  if (membership.status().network?.isAuthority) return
  throw new NotReadyError('only full nodes may change or inspect projects', {
    fix: NEEDS_FULL_NODE,
  })
}

/** Creates the record of a new project, with its own CA. */
export function createRecord(deps: KeyDeps, name: string): ProjectRecord {
  const id = randomBytes(8).toString('hex')
  const { publicKey, privateKey: issuerKey } = generateKeyPairSync('ed25519')
  const authority = buildCertificate({
    subject: id,
    issuer: id,
    publicKey,
    issuerKey,
    isAuthority: true,
  })
  const record: ProjectRecord = { version: 1, name, id, stage: 'new', authority, keys: {} }
  return { ...record, keys: sealKeys(deps, record, issuerKey.export(KEY_FORM)) }
}

/**
 * Returns the nodes that should hold the CA key. Only revoked nodes lose it, because this node may
 * not know of a new holder yet.
 */
export function holdersOf(
  { membership }: KeyDeps,
  { keys }: Pick<ProjectRecord, 'keys'>,
): string[] {
  return fullNodeHolders(membership, keys)
}

/** Encrypts the CA key for exactly the nodes of {@link holdersOf}. */
export function sealKeys(
  deps: KeyDeps,
  record: ProjectRecord,
  key: Uint8Array = openKey(deps, record),
): ProjectRecord['keys'] {
  return shareKey(key, sharedKeyOf(record), holdersOf(deps, record))
}

/** Issues a client key and certificate for one connection, as PEM. */
export function certifyClient(deps: KeyDeps, record: ProjectRecord): { key: string; cert: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const cert = buildCertificate({
    subject: deps.membership.node,
    issuer: record.id,
    publicKey,
    issuerKey: createPrivateKey({ key: Buffer.from(openKey(deps, record)), ...KEY_FORM }),
    // Valid from 1970, because a guest's clock lags by the time that it was paused.
    validity: { from: 0, until: deps.clock.unixMs() + CERTIFICATE_MS },
  })
  return { cert, key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() }
}

/**
 * Decrypts the CA key.
 * @throws {NotReadyError} if it is not encrypted for this node
 */
export function openKey({ membership, seed }: KeyDeps, record: ProjectRecord): Uint8Array {
  const holder = { self: membership.node, seed }
  return openSharedKey(sharedKeyOf(record), holder, `the project ${record.name}`)
}

function sharedKeyOf({ id, keys }: ProjectRecord): SharedKey {
  return { purpose: `authority of project ${id}`, copies: keys }
}
