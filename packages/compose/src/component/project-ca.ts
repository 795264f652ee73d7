/** The CA of a project's guest. Only full nodes can open its key. */
import { createPrivateKey, generateKeyPairSync, randomBytes } from 'node:crypto'
import { type NodeContext, NotReadyError } from '@mycelium/component'
import { publicKeyOf } from '@mycelium/identity'
import { buildCertificate } from '@mycelium/identity/x509'
import { keyHolders, openSharedKey, type SharedKey, shareKey } from '@mycelium/spores/component'
import type { ProjectRecord } from './store.ts'

/** Of a client's certificate: enough for one handshake, with a guest whose clock is ahead too. */
const CERTIFICATE_MS = 10 * 60_000
const KEY_FORM = { type: 'pkcs8', format: 'der' } as const

type Deps = Pick<NodeContext, 'membership' | 'seed' | 'clock'>

/** @throws {NotReadyError} this node is none */
export function checkFullNode({ membership }: Deps): void {
  if (membership.status().network?.isAuthority) return
  throw new NotReadyError('only full nodes may change projects, or look into them', {
    fix: 'type this on a full node; mycelium nodes lists them',
  })
}

/** With a CA of its own. */
export function createRecord(deps: Deps, name: string): ProjectRecord {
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

/** Who is to have the key. Only the removed lose it: this node may not know a new one yet. */
export function holdersOf({ membership }: Deps, { keys }: ProjectRecord): string[] {
  const { authorities = [] } = membership.status().network ?? {}
  const isRevoked = (node: string): boolean =>
    membership.state?.isNodeRevoked(publicKeyOf(node)) === true
  return keyHolders(keys, authorities, isRevoked)
}

/** For {@link holdersOf}, and no others. */
export function sealKeys(
  deps: Deps,
  record: ProjectRecord,
  key: Uint8Array = openKey(deps, record),
): ProjectRecord['keys'] {
  return shareKey(key, sharedKeyOf(record), holdersOf(deps, record))
}

/** A new key and its certificate, as PEM, for one connection. */
export function certifyClient(deps: Deps, record: ProjectRecord): { key: string; cert: string } {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519')
  const cert = buildCertificate({
    subject: deps.membership.node,
    issuer: record.id,
    publicKey,
    issuerKey: createPrivateKey({ key: Buffer.from(openKey(deps, record)), ...KEY_FORM }),
    // A guest's clock lags by the time for which it stood still.
    validity: { from: 0, until: deps.clock.unixMs() + CERTIFICATE_MS },
  })
  return { cert, key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() }
}

/** @throws {NotReadyError} it is not sealed for this node */
export function openKey({ membership, seed }: Deps, record: ProjectRecord): Uint8Array {
  const holder = { self: membership.node, seed }
  return openSharedKey(sharedKeyOf(record), holder, `the project ${record.name}`)
}

function sharedKeyOf({ id, keys }: ProjectRecord): SharedKey {
  return { purpose: `authority of project ${id}`, copies: keys }
}
