import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type Component,
  type OfflineContext,
  type Paths,
  readStateFile,
  writeStateFile,
} from '@mycelium/component'
import { withPassphrase } from '@mycelium/component/cli'
import { createSystemClock, createSystemRandom } from '@mycelium/fabric'
import {
  type AuditEntry,
  type AuditLog,
  type AuditSink,
  createAuditLog,
  createFileStore,
  createMembership,
  createSecurityMonitor,
  createSigner,
  IdentityDamagedError,
  type IdentityStore,
  KeyFileDamagedError,
  KeyFileForeignError,
  type Membership,
  type MembershipDeps,
  openKeyFile,
  type SecurityMonitor,
  type Signer,
  type TrustSource,
} from '@mycelium/identity'
import type { Clock, Logger, NodeId } from '@mycelium/interface'
import { AsyncDisposableStack } from '@mycelium/interface/disposal'
import { openOrBeginAudit } from './audit-folder.ts'
import type { EffectiveConfig } from './config.ts'

/** The first half of a private key in the form that libp2p takes; the rest is public. */
const SEED_BYTES = 32

/** File of the node key before the last rotation, until the audit log knows of it. */
const FORMER_KEY = 'former-node.key'

/** What a node is made of while no network is near: its identity and its audit log. */
export interface NodeParts extends AsyncDisposable {
  readonly paths: Paths
  readonly effective: EffectiveConfig
  readonly store: IdentityStore
  readonly membership: Membership
  /** The private key of this node, and what signs with it. */
  readonly seed: Uint8Array
  readonly signer: Signer
  readonly audit: Pick<AuditLog, 'append' | 'flush' | 'metrics'>
  readonly monitor: SecurityMonitor
  readonly auditFolder: string
}

export interface NodePartsInit {
  readonly paths: Paths
  readonly effective: EffectiveConfig
  /**
   * `mend`: a damaged audit log is put aside. `write`: it is an error. `read`: nothing is locked or
   * written, nor logged. @default 'mend'
   */
  readonly access?: 'mend' | 'write' | 'read'
}

const NO_AUDIT: NodeParts['audit'] = {
  append: () => {},
  flush: () => Promise.resolve(),
  metrics: { entries: 0, lost: 0, waiting: 0, bytes: 0, isFailing: false },
}

/**
 * Opens, or makes, the identity in the data folder. One process at a time. Rejects
 * `ERR_IDENTITY_LOCKED` while another has it, and as the store and the audit log do.
 *
 * @param deps - a command is short: it needs no clock that counts suspend
 */
export async function openNodeParts(
  deps: { readonly logger: Logger; readonly clock?: Clock; readonly trust?: TrustSource },
  { paths, effective, access = 'mend' }: NodePartsInit,
): Promise<NodeParts> {
  const { logger, clock = createSystemClock() } = deps
  const auditFolder = join(paths.dataFolder, 'audit')
  const random = createSystemRandom()
  await using opened = new AsyncDisposableStack()
  const early = new EarlyAudit()
  const onDropped = ({ message }: Error): void => {
    logger.log('warn', 'a damaged file is dropped', { why: message })
    early.append({ event: 'file:damaged', reason: message })
  }
  const folder = join(paths.dataFolder, 'identity')
  const isReadOnly = access === 'read'
  const store = opened.use(await createFileStore({ folder, isReadOnly, onDropped }))
  await checkComplete(store, folder)
  const membershipDeps = { ...deps, store, clock, random, audit: early }
  const { membership, passphrase } = await unlock(
    membershipDeps,
    effective.config.keyPassphraseFile,
  )
  opened.use(membership)
  const seed = membership.nodePrivateKey().subarray(0, SEED_BYTES)
  const signer = createSigner(seed)
  const bytesMax = effective.config.auditMebibytes * 2 ** 20
  const former = join(paths.dataFolder, FORMER_KEY)
  const formerSigner = await formerSignerIn(former, passphrase, onDropped)
  const auditDeps = { clock, random, signer, logger, ...(formerSigner && { formerSigner }) }
  const openAudit = access === 'mend' ? openOrBeginAudit : createAuditLog
  const audit = isReadOnly
    ? NO_AUDIT
    : opened.use(await openAudit(auditDeps, { folder: auditFolder, bytesMax }))
  if (!isReadOnly) await rm(former, { force: true })
  const monitor = createSecurityMonitor({ clock, audit })
  early.openedAs(monitor)
  const ends = opened.move()
  return {
    paths,
    effective,
    store,
    membership,
    seed,
    signer,
    audit,
    monitor,
    auditFolder,
    [Symbol.asyncDispose]: async () => {
      monitor.stop()
      await ends.disposeAsync()
    },
  }
}

/** What a component may use of them. */
export function offlineContextOf(
  { membership, audit, paths }: NodeParts,
  { name }: Component,
): OfflineContext {
  const folder = join(paths.dataFolder, 'components', name)
  return { random: createSystemRandom(), membership, audit, paths, folder }
}

/**
 * Gives the node a new key, from the next opening on. The old one stays beside the identity until
 * then: the audit log is handed on by the key that has signed it so far.
 */
export async function rotateNodeKey({ paths, store, membership }: NodeParts): Promise<NodeId> {
  const key = await store.read('node-key')
  if (key) await writeStateFile(join(paths.dataFolder, FORMER_KEY), key)
  return await membership.rotateNodeKey()
}

/** A member without its key would be given a new one, which its certificate is not for. */
async function checkComplete(store: IdentityStore, folder: string): Promise<void> {
  if ((await store.read('certificate')) === undefined) return
  for (const name of ['node-key', 'genesis'] as const) {
    if ((await store.read(name)) !== undefined) continue
    throw new IdentityDamagedError(join(folder, name), 0, 'it is not there')
  }
}

async function formerSignerIn(
  path: string,
  passphrase: string | undefined,
  onDropped: (damage: Error) => void,
): Promise<Signer | undefined> {
  const bytes = await readStateFile(path)
  if (bytes === undefined) return undefined
  try {
    const { seed } = await openKeyFile(bytes, { kind: 'node-key', passphrase })
    return createSigner(seed)
  } catch (cause) {
    if (!(cause instanceof KeyFileDamagedError || cause instanceof KeyFileForeignError)) throw cause
    onDropped(new IdentityDamagedError(path, 0, cause.message, { cause }))
    return undefined
  }
}

/** @param file - with the passphrase of the keys; empty: they have none */
async function unlock(
  deps: MembershipDeps,
  file: string,
): Promise<{ readonly membership: Membership; readonly passphrase?: string }> {
  if (file === '') return { membership: await createMembership(deps) }
  const init = { what: 'passphrase of the keys', flag: 'keyPassphraseFile', file, variable: '' }
  return await withPassphrase(init, async (passphrase) => {
    return { membership: await createMembership(deps, { passphrase }), passphrase }
  })
}

/** Takes entries until the log is open, which needs the key of the membership. */
class EarlyAudit implements AuditSink {
  #sink: AuditSink | undefined
  #waiting: AuditEntry[] = []

  append(entry: AuditEntry): void {
    if (this.#sink) this.#sink.append(entry)
    else this.#waiting.push(entry)
  }

  openedAs(sink: AuditSink): void {
    this.#sink = sink
    for (const entry of this.#waiting.splice(0)) sink.append(entry)
  }
}
