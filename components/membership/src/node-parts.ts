import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type Component,
  type OfflineContext,
  type Paths,
  readStateFile,
  RefusalAudit,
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
  recoveryOf,
  type SecurityMonitor,
  type Signer,
  type TrustSource,
} from '@mycelium/identity'
import type { Clock, Logger } from '@mycelium/interface'
import { openOrReplaceAudit } from './audit-folder.ts'

/** The length of the seed: the first half of a libp2p private key. The rest is the public key. */
const SEED_BYTES = 32

/** The file that keeps the previous node key until the audit log has recorded the rotation. */
const FORMER_KEY = 'former-node.key'

/** The parts of a node that need no network: its identity and its audit log. */
export interface NodeParts extends AsyncDisposable {
  readonly paths: Paths
  readonly store: IdentityStore
  readonly membership: Membership
  /** This node's private key, and the signer that uses it. */
  readonly seed: Uint8Array
  readonly signer: Signer
  readonly audit: Pick<AuditLog, 'append' | 'flush' | 'metrics'>
  readonly refusals: RefusalAudit
  readonly monitor: SecurityMonitor
  readonly auditFolder: string
}

export interface NodePartsInit {
  readonly paths: Paths
  readonly config: { readonly keyPassphraseFile: string; readonly auditMebibytes: number }
  /**
   * `repair` moves a damaged audit log aside, while `write` fails on it. `read` takes no lock,
   * writes nothing and audits nothing.
   * @default 'repair'
   */
  readonly access?: 'repair' | 'write' | 'read'
}

const NO_AUDIT: NodeParts['audit'] = {
  append: () => {},
  flush: () => Promise.resolve(),
  metrics: { entries: 0, lost: 0, waiting: 0, bytes: 0, isFailing: false },
}

/**
 * Opens or creates the identity in the data directory, which only one process may do at a time.
 * Rejects with `ERR_IDENTITY_LOCKED` while another process has it open, or with the errors of the
 * store and the audit log.
 *
 * @param deps - the clock is optional, because a short command need not account for suspend
 */
export async function openNodeParts(
  deps: { readonly logger: Logger; readonly clock?: Clock; readonly trust?: TrustSource },
  { paths, config, access = 'repair' }: NodePartsInit,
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
  const { membership, passphrase } = await unlock(membershipDeps, config.keyPassphraseFile)
  opened.use(membership)
  const seed = membership.nodePrivateKey().subarray(0, SEED_BYTES)
  const signer = createSigner(seed)
  const bytesMax = config.auditMebibytes * 2 ** 20
  const former = join(paths.dataFolder, FORMER_KEY)
  const formerSigner = await formerSignerIn(former, passphrase, onDropped)
  const auditDeps = { clock, random, signer, logger, ...(formerSigner && { formerSigner }) }
  const openAudit = access === 'repair' ? openOrReplaceAudit : createAuditLog
  const audit = isReadOnly
    ? NO_AUDIT
    : opened.use(await openAudit(auditDeps, { folder: auditFolder, bytesMax }))
  if (!isReadOnly) await rm(former, { force: true })
  const refusals = opened.use(new RefusalAudit({ clock, audit }))
  const monitor = createSecurityMonitor({ clock, audit })
  early.openedAs(monitor)
  const ends = opened.move()
  return {
    paths,
    store,
    membership,
    seed,
    signer,
    audit,
    refusals,
    monitor,
    auditFolder,
    [Symbol.asyncDispose]: async () => {
      monitor.stop()
      await ends.disposeAsync()
    },
  }
}

/** Returns the subset of the parts that a component may use. */
export function offlineContextOf(
  { membership, refusals, paths }: NodeParts,
  { name }: Component,
): OfflineContext {
  const folder = join(paths.dataFolder, 'components', name)
  return { random: createSystemRandom(), membership, audit: refusals.allowed, paths, folder }
}

/**
 * Keeps the node key until the node is next opened. Call it before the key is replaced, because the
 * old key has to sign the audit log over to the new one.
 */
export async function keepFormerKey({ paths, store, membership }: NodeParts): Promise<void> {
  // The store no longer has the key that signs the log.
  if (recoveryOf(membership).hasNextKey()) return
  const key = await store.read('node-key')
  if (key) await writeStateFile(join(paths.dataFolder, FORMER_KEY), key)
}

/** Throws if a member lacks its key or genesis. A new key would not match its certificate. */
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

/**
 * Opens the membership.
 * @param file - the passphrase file; empty if the keys are not encrypted
 */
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

/** Buffers audit entries until the log is open. Opening the log needs the membership's key. */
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
