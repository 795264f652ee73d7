/** The CA that a project's guest trusts. Only full nodes can decrypt its key. */
import { createPrivateKey, generateKeyPairSync, randomBytes } from 'node:crypto'
import { type NodeContext, requireFullNode } from '@mycelium/component'
import { buildCertificate } from '@mycelium/identity/x509'
import { PROJECT_KEY } from './secret.ts'
import type { ProjectRecord } from './store.ts'

/**
 * The lifetime of a client certificate: enough for one handshake, even if the guest's clock is
 * fast.
 */
const CERTIFICATE_MS = 10 * 60_000
const KEY_FORM = { type: 'pkcs8', format: 'der' } as const

type KeyDeps = Pick<NodeContext, 'membership' | 'seed' | 'clock'>

/** @throws {NotReadyError} if this is not a full node */
export function checkFullNode(deps: Pick<NodeContext, 'membership' | 'isSelfRevoked'>): void {
  requireFullNode(deps, 'may change or inspect projects')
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
  return PROJECT_KEY.seal(deps, record, issuerKey.export(KEY_FORM))
}

/** Issues a client key and certificate for one connection, as PEM. */
export function certifyClient(deps: KeyDeps, record: ProjectRecord): { key: string; cert: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const cert = buildCertificate({
    subject: deps.membership.node,
    issuer: record.id,
    publicKey,
    issuerKey: createPrivateKey({ key: PROJECT_KEY.open(deps, record), ...KEY_FORM }),
    // Valid from 1970, because a guest's clock lags by the time that it was paused.
    validity: { from: 0, until: deps.clock.unixMs() + CERTIFICATE_MS },
  })
  return { cert, key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() }
}
