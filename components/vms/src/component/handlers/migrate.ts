/** Handles `vm.migrate` and `vm.failover`, which move a running guest to a standby. */
import { randomBytes } from 'node:crypto'
import { ConflictError, NotReadyError, UsageError } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { CommandInput, CommandResult } from '../commands.ts'
import {
  bestStandby,
  describeLack,
  hasRoom,
  whyNotNew,
} from '../../core/placement/plan-vm-hosts.ts'
import type { VmDefinition } from '../definition.ts'
import { standbysIn, type VmView } from '../leases/vm-view.ts'
import type { VmManager } from '../vm-manager.ts'
import { definitionOf } from '../store.ts'
import { describeNow } from '../describe/describe-now.ts'

/** How long a standby may take to take over and record it, once the lease is free. */
const TAKEOVER_MS_MAX = 15_000
/**
 * How long a migration may take: throttling the guest, and resuming it on the target or the source.
 */
const MOVE_MS_MAX = 45_000

/** Handles `vm.migrate`. The target becomes a standby first if it is not one. */
export async function vmMigrate(
  vms: VmManager,
  { name, to }: CommandInput<'vm.migrate'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.migrate'>> {
  const before = await definitionOf(vms, name)
  const { hosts, backups: standbyCount } = before
  const now = await vms.leases.view(name)
  const { view, active } = now
  if (active === undefined) throw new NotReadyError(`${name} does not run`)
  const all = await vms.placement.candidates(before)
  const target = (to as NodeId | undefined) ?? bestStandby(standbysIn(now), all)
  if (target === active) throw new ConflictError(`${name} runs there already`)
  // Without standbys, the repair loop would remove the extra host before the guest got there.
  if (target === undefined || (standbyCount === 0 && !hosts.includes(target))) {
    const copy = `add a standby: mycelium vm protect ${name} --standbys 1`
    throw new NotReadyError(`${name} has no standby in sync`, {
      fix: standbyCount === 0 ? copy : 'name one with --to, or wait',
    })
  }
  const { unmet } = all.find(({ node }) => node === target) ?? {}
  if (unmet !== undefined) throw new ConflictError(`${name} cannot run on ${target}: ${unmet}`)
  if (!hosts.includes(target)) {
    const candidates = all.filter(({ node }) => node === target)
    const [candidate] = candidates
    if (!candidate) throw new UsageError(`${target} is unreachable, or hosts no VMs`)
    const why = whyNotNew(candidate)
    if (why !== undefined) throw new ConflictError(`${name} cannot run on ${target}: ${why}`)
    if (!hasRoom(candidate, before, 'active')) {
      throw new NotReadyError(describeLack({ ...before, backups: 0, candidates }))
    }
    // The target replaces one standby, and the others protect the guest meanwhile.
    const wanted = [...new Set([active, target, ...standbysIn(now)])].slice(0, standbyCount + 1)
    const change = (latest: VmDefinition): VmDefinition => ({ ...latest, hosts: wanted })
    await vms.volumes.follow(await vms.definitions.change(name, change, options), options)
  }
  await vms.leases.until(name, (latest) => standbysIn(latest).includes(target), options)
  const attempt = randomBytes(8).toString('hex')
  const move = { to: target, epoch: String(view.epoch), attempt }
  const definition = await vms.definitions.change(name, (now) => ({ ...now, move }), options)
  try {
    return { vm: await describeNow(vms, definition, await untilMoved(vms, definition, options)) }
  } catch (error) {
    // Withdraw the request, so that the migration does not happen later.
    await vms.definitions.change(name, (now) =>
      now.move?.attempt === attempt ? { ...now, move: undefined } : undefined,
    )
    throw error
  }
}

/**
 * Waits until the VM runs on the target. Rejects with `ERR_NODE_NOT_READY` and the reason if it
 * does not.
 */
async function untilMoved(
  vms: VmManager,
  { name, move, ttlMs, survive, shutdownSeconds = 0 }: VmDefinition,
  options: AbortOptions,
): Promise<VmView> {
  const { to, epoch = '' } = move ?? {}
  const withinMs = ttlMs + MOVE_MS_MAX + (survive ? shutdownSeconds * 1_000 : 0)
  const settled = new AbortController()
  const signal = AbortSignal.any([settled.signal, ...(options.signal ? [options.signal] : [])])
  const refusalIn = (now: VmDefinition | undefined): string | undefined =>
    now?.move?.attempt === move?.attempt ? now?.move?.refusal : undefined
  // While the record shows a departure, the guest may still resume on the source.
  const isOver = ({ active, record, view }: VmView): boolean =>
    active !== undefined && view.epoch > BigInt(epoch) && record?.departure === undefined
  try {
    const now = await Promise.race([
      vms.leases.until(name, isOver, { signal, withinMs }),
      vms.definitions.until(name, refusalIn, signal).then((refusal) => {
        throw new NotReadyError(`${name} was not moved: ${refusal}`)
      }),
    ])
    if (now.active === to) return now
    throw new NotReadyError(`${to} did not take over ${name}, which runs on ${now.active}`)
  } finally {
    settled.abort()
  }
}

/** Handles `vm.failover`: makes the active host process kill itself, to test a takeover. */
export async function vmFailover(
  vms: VmManager,
  { name }: CommandInput<'vm.failover'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.failover'>> {
  const { ttlMs } = await definitionOf(vms, name)
  const before = await vms.leases.view(name)
  if (before.active === undefined) throw new NotReadyError(`${name} does not run`)
  if (standbysIn(before).length === 0) {
    const fix = `wait for a standby: mycelium vm show ${name}`
    throw new NotReadyError(`${name} has no standby in sync, and would be lost`, { fix })
  }
  const { epoch } = before.view
  const failover = { epoch: String(epoch) }
  const definition = await vms.definitions.change(name, (now) => ({ ...now, failover }), options)
  const within = { ...options, withinMs: ttlMs + TAKEOVER_MS_MAX }
  const isNext = ({ active, view }: VmView): boolean => active !== undefined && view.epoch > epoch
  try {
    const now = await vms.leases.until(name, isNext, within)
    return { vm: await describeNow(vms, definition, now) }
  } catch (error) {
    // Withdraw the request, so that the failover does not happen later.
    await vms.definitions.change(name, (now) => ({ ...now, failover: undefined }))
    throw error
  }
}
