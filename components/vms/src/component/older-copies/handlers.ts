/** The handlers of `vm accept-loss` and `vm delete-copy`. */
import { randomBytes } from 'node:crypto'
import { ConflictError, NotReadyError, UsageError, withRemedy } from '@mycelium/component'
import { renderDuration } from '@mycelium/component/cli'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { type BootableCopy, newestOf, withCopiesSetAside } from '../../core/disks/older-copies.ts'
import type { CommandInput, CommandResult } from '../commands.ts'
import { type VmDefinition, volumeNameOf, withVersion } from '../definition.ts'
import { checkBootable, orderBoot, vmStop } from '../handlers/lifecycle.ts'
import { describeNow } from '../describe/describe-now.ts'
import { definitionOf } from '../store.ts'
import { type VmLockDeps, withVmLock } from '../leases/vm-lock.ts'
import type { VmView } from '../leases/vm-view.ts'
import { askForCopies, type OlderCopiesDeps } from './peer-rpc.ts'

/** How long the response waits for the guest to get its lease. It boots in any case. */
const BOOT_MS_MAX = 30_000

type Deps = OlderCopiesDeps & VmLockDeps
type Copy = BootableCopy & { readonly node: NodeId; readonly isCurrent: boolean }

/**
 * Boots a VM from an older copy of its disk. No step changes or deletes a copy, so the command can
 * be repeated after a failure at any point, and then chooses among all copies again.
 */
export async function vmAcceptLoss(
  deps: Deps,
  { name, from, force = false }: CommandInput<'vm.accept-loss'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.accept-loss'>> {
  const { vms, logger } = deps
  return await withVmLock(deps, name, { ...options, wait: true }, async (held) => {
    const signal = AbortSignal.any([held, ...(options.signal ? [options.signal] : [])])
    // All refusals come before the first change.
    await chooseCopy(deps, { name, from }, signal)
    if (!force) await checkEnded(deps, name)
    await vmStop(vms, { name, force }, { signal })
    // A host with all data may have returned meanwhile.
    const copy = await chooseCopy(deps, { name, from }, signal)
    const before = await promote(deps, name, copy, signal).catch((cause: unknown) => {
      throw new NotReadyError(`${name} is stopped, and keeps all copies: ${withRemedy(cause)}`, {
        fix: `repeat mycelium vm accept-loss ${name}`,
        cause,
      })
    })
    const { node, ageMs } = copy
    const age = renderDuration(ageMs)
    logger.log('warn', 'VM boots from an older copy of its disk', { vm: name, node, age })
    const now = await vms.leases.view(name)
    const definition = await orderBoot(vms, { before, now, isAgain: false }, { signal })
    const isRunning = ({ active }: VmView): boolean => active !== undefined
    await vms.leases.until(name, isRunning, { signal, withinMs: BOOT_MS_MAX }).catch(() => {})
    return { vm: await describeNow(vms, definition), node, ageMs }
  })
}

/** Rejects if the guest may still run, or can go on with its memory. */
async function checkEnded({ vms }: Deps, name: string): Promise<void> {
  const forced = `mycelium vm accept-loss ${name} --force`
  await vms.survey.isEnded(await vms.leases.lastGrant(name), forced)
  const { hosts } = await definitionOf(vms, name)
  const holder = hosts[(await vms.survey.ask(name, hosts)).indexOf('memory')]
  if (holder === undefined) return
  throw new NotReadyError(`${holder} has the memory of ${name}, and may still resume it`, {
    fix: `wait a minute; to discard that memory: ${forced}`,
  })
}

/** Returns the copy to boot from, and rejects if there is none or if nothing has to be lost. */
async function chooseCopy(
  deps: Deps,
  { name, from }: Pick<CommandInput<'vm.accept-loss'>, 'name' | 'from'>,
  signal: AbortSignal,
): Promise<Copy> {
  const vm = await definitionOf(deps.vms, name)
  checkBootable(vm)
  if (vm.volume) {
    const fix = `stop it, run mycelium volume accept-loss ${volumeNameOf(vm)}, and start it`
    throw new UsageError(`the disk of ${name} is a volume`, { remedy: fix })
  }
  if (!vm.disk) throw new UsageError(`${name} has no disk`)
  const { active } = await deps.vms.leases.view(name)
  if (active !== undefined) throw new ConflictError(`${name} runs on ${active}`)
  const { copies, current, failures } = await surveyCopies(deps, vm, signal)
  if (current !== undefined) {
    const next = vm.isStopped ? `mycelium vm start ${name}` : 'wait, since it boots by itself'
    throw new ConflictError(`${current} has all data of ${name}, so there is no loss to accept`, {
      remedy: next,
    })
  }
  const chosen = newestOf(copies.filter(({ node }) => from === undefined || node === from))
  if (chosen) return chosen
  const where = from === undefined ? 'no reachable node has a' : `${from} has no`
  const problem = `${where} copy of the disk of ${name} that can boot`
  throw new NotReadyError([problem, ...failures].join('; '), {
    fix: 'start a machine that has one, or restore a backup. An incomplete copy cannot boot',
  })
}

/**
 * Asks all nodes that host VMs, since a former host keeps its copy for a day. `current` is a host
 * that has all data.
 */
async function surveyCopies(
  deps: Deps,
  vm: VmDefinition,
  signal: AbortSignal,
): Promise<{ copies: Copy[]; current: NodeId | undefined; failures: string[] }> {
  const [copies, failures, current] = [new Array<Copy>(), new Array<string>(), new Array<NodeId>()]
  const asking = (await deps.vms.placement.candidates(vm)).map(async ({ node, files }) => {
    try {
      const answer = await askForCopies(deps, node, { type: 'list', vm: vm.name }, { signal })
      for (const copy of answer.copies ?? []) {
        copies.push({ ...copy, node, fencing: BigInt(copy.fencing) })
        if (copy.isCurrent) current.push(node)
      }
    } catch (error) {
      failures.push(withRemedy(error))
      // A host of an older release reports its copy only in its offer.
      if (files?.disk === 'good' && (await deps.vms.survey.ask(vm.name, [node]))[0] !== undefined)
        current.push(node)
    }
  })
  await Promise.all(asking)
  signal.throwIfAborted()
  return { copies, current: current[0], failures }
}

/** Makes a copy the only one of a stopped VM, under a new lease epoch. Returns the definition. */
async function promote(
  deps: Deps,
  name: string,
  { node, folderId: from }: Copy,
  signal: AbortSignal,
): Promise<VmDefinition> {
  const { definitions, leases } = deps.vms
  const to = randomBytes(8).toString('hex')
  const setAside = (now: VmDefinition): VmDefinition | undefined => {
    if (now.folderId === to) return undefined
    if (!now.isStopped) throw new ConflictError('it was started meanwhile')
    return withVersion({ ...withCopiesSetAside(now, { node, folderId: to }), isNew: false })
  }
  // This comes first. Once the lease names the older copy, a resync would overwrite the newer one.
  await definitions.change(name, setAside, { signal })
  await askForCopies(deps, node, { type: 'promote', vm: name, from, to }, { signal })
  await leases.nameComplete(name, { inSync: [node] })
  return await definitionOf(deps.vms, name)
}

/** Deletes the copies of a VM's disk that a node has set aside. The VM may have been deleted. */
export async function vmDeleteCopy(
  deps: Deps,
  { name, on }: CommandInput<'vm.delete-copy'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.delete-copy'>> {
  const { vms } = deps
  return await withVmLock(deps, name, { ...options, wait: true }, async (signal) => {
    const vm = await vms.definitions.find(name, options)
    const isIdle = vm?.disk !== undefined && (await vms.leases.view(name)).active === undefined
    if (isIdle && (await surveyCopies(deps, vm, signal)).current === undefined) {
      throw new NotReadyError(
        `no reachable host has all data of ${name}, so it may need that copy`,
        {
          fix: `start its hosts, or run mycelium vm accept-loss ${name}, or delete ${name} first`,
        },
      )
    }
    const asked = { type: 'delete', vm: name } as const
    const { deleted: folders = [] } = await askForCopies(deps, on as NodeId, asked, { signal })
    if (folders.length > 0) return { folders }
    throw new UsageError(`${on} has set aside no copy of the disk of ${name}`)
  })
}
