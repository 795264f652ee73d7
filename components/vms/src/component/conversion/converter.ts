/** Changes what survives a host failure: the I/O shell around `core/disks/conversion.ts`. */
import { randomBytes } from 'node:crypto'
import { ConflictError, NotReadyError, UsageError, withRemedy } from '@mycelium/component'
import type { AbortOptions, Logger } from '@mycelium/interface'
import { within } from '@mycelium/interface/system'
import {
  afterStep,
  type Goal,
  isUnsettled,
  nextStep,
  type Step,
  type Survival,
  survivalOf,
} from '../../core/disks/conversion.ts'
import { withLargerDisk } from '../../core/disks/disk-growth.ts'
import { withColdCeiling } from '../../core/memory/vm-memory.ts'
import type { CommandInput, CommandResult } from '../commands.ts'
import { versionOf, type VmDefinition } from '../definition.ts'
import { checkHosts, prepareGrowth, vmChange } from '../handlers/change.ts'
import { checkBootable, startAgain, stoppedOn } from '../handlers/lifecycle.ts'
import { definitionOf } from '../store.ts'
import { planBoot } from '../handlers/plan-boot.ts'
import { giveUpExtraHost } from '../placement/extra-host.ts'
import { ifVmUnlocked, type VmLockDeps, withVmLock } from '../leases/vm-lock.ts'
import { checkMaxDelay, checkSurvival } from '../volume/plan-survival.ts'
import { needsScratchHost } from '../volume/scratch-host.ts'
import { perform, type StepDeps } from './steps.ts'

/** How long the background loop spends on one VM's leftovers. It continues in its next pass. */
const RESUME_MS_MAX = 10_000
const MEBIBYTE = 2 ** 20

export interface ConverterDeps extends StepDeps, VmLockDeps {
  readonly logger: Logger
}

/** The other changes that go with a conversion. */
interface Extras {
  /** The disk grows, and the system is replaced, at the beginning. Neither is undone. */
  readonly diskBytes: number
  readonly image: VmDefinition['image']
  /** These apply only to the new mode, for which the hosts were checked. */
  readonly machine: Pick<
    VmDefinition,
    'memoryMebibytes' | 'cpus' | 'accelerator' | 'hardware' | 'hasColdCeiling'
  >
}

/** Handles `vm.change`. It converts the VM if that is asked for, or undoes a former attempt. */
export async function vmConvertAndChange(
  deps: ConverterDeps,
  input: CommandInput<'vm.change'>,
  options: AbortOptions,
): Promise<CommandResult<'vm.change'>> {
  const { vms } = deps
  const { name, survive } = input
  const before = await definitionOf(vms, name)
  checkMaxDelay({ ...input, survive: survive ?? survivalOf(before) })
  const beforeNewSystem = async (image: VmDefinition['image']): Promise<void> => {
    const vm = await definitionOf(vms, name)
    if (vm.survive === 'restart') await fetchOnReachedHosts(deps, vm, image, options)
  }
  const change = () => vmChange(vms, input, { ...options, beforeNewSystem })
  if (!before.conversion && (survive ?? survivalOf(before)) === survivalOf(before))
    return await change()
  await withVmLock(deps, name, { ...options, wait: true }, async (held) => {
    const signal = AbortSignal.any([held, ...(options.signal ? [options.signal] : [])])
    try {
      const vm = await definitionOf(vms, name)
      const goal = { id: newId(), to: survive ?? survivalOf(vm) }
      const isConverted = goal.to !== survivalOf(vm)
      const extras = isConverted ? await prepare(deps, vm, input, goal.to, signal) : undefined
      await drive(deps, name, { ...goal, extras }, signal)
    } catch (cause) {
      throw await undoAfter(deps, name, cause, held)
    }
  })
  const { vm, isRestarted } = await change()
  return { vm, isRestarted: isRestarted || vm.state !== 'stopped' }
}

/**
 * Finishes what a daemon has left when it died: it undoes a conversion, boots a VM that was stopped
 * for a change, gives up a move, and removes unused storage. It does nothing while a conversion or
 * a move is running.
 */
export async function resume(deps: ConverterDeps, vm: VmDefinition): Promise<void> {
  const { vms, stopped } = deps
  const { name, extraHost } = vm
  if (!extraHost && !isUnsettled(vm)) return await startAgain(vms, name, { signal: stopped })
  await ifVmUnlocked(deps, name, (held) =>
    extraHost
      ? giveUpExtraHost(vms.definitions, name, { signal: held })
      : within(RESUME_MS_MAX, held, (signal) => drive(deps, name, { id: newId() }, signal)),
  )
}

/** Checks the change and readies the hosts. The VM still runs, so a refusal costs no downtime. */
async function prepare(
  deps: ConverterDeps,
  vm: VmDefinition,
  { memoryMebibytes = vm.memoryMebibytes, cpus = vm.cpus, ...input }: CommandInput<'vm.change'>,
  to: Survival,
  signal: AbortSignal,
): Promise<Extras> {
  const { vms } = deps
  const { name, hosts, hasSystemDisk: systemDisk } = vm
  checkBootable(vm)
  const movesVolumes = to === 'restart' || vm.survive === 'restart'
  if (!systemDisk || (movesVolumes && vm.image.name !== 'compose'))
    throw new UsageError(`${name} cannot change to --survive ${to}: make another VM`)
  checkSurvival({ ...vm, image: name, survive: to, systemDisk, encrypt: vm.volume?.isEncrypted })
  if (!vms.placement.isReadByAll(6)) {
    const fix = 'update mycelium on all machines that host VMs or are gateways'
    throw new NotReadyError(`some nodes are too old to change --survive of ${name}`, { fix })
  }
  const reached = await vms.placement.hosts(vm)
  const away = hosts.filter((host) => !reached.some(({ node }) => node === host)).join(', ')
  if (away !== '') {
    const fix = 'start that machine, or give --standbys 0 if it is only a standby'
    throw new NotReadyError(`the data of ${name} cannot move while ${away} is unreachable`, { fix })
  }
  const size = { memoryMebibytes, cpus }
  await vms.definitions.checkQuota({ before: vm, after: { ...vm, ...size } }, { signal })
  const { survive: _, ...rest } = vm
  const converted = { ...rest, ...size, ...(to !== 'memory' && { survive: to }) }
  // The platform changes together with the mode. Otherwise a host with another CPU would be unfit
  // until the next boot, and be removed with its copy of the disk.
  const { accelerator, hardware } = { ...vm, ...(await planBoot(vms, converted)) }
  const platform = { accelerator, ...(hardware && { hardware }) }
  const { hasColdCeiling } = withColdCeiling(
    { ...converted, ...platform },
    vms.formats.mayHaveColdCeilings,
  )
  const machine = { ...size, ...platform, hasColdCeiling }
  await checkHosts(vms, vm, { ...converted, ...machine })
  // Only the guest moves its volumes, and the system of an earlier release cannot.
  const image = movesVolumes ? (await vms.images.findSystem('compose', { signal })).ref : vm.image
  await fetchOnHosts(deps, hosts, image, signal)
  await vms.volumes.prepare(vm, { signal })
  const wantedBytes = (input.diskMebibytes ?? 0) * MEBIBYTE
  if (wantedBytes > 0) await prepareGrowth(vms, vm, wantedBytes, { signal })
  const volume = await vms.volumes.show(vm, { signal })
  return { diskBytes: Math.max(wantedBytes, volume?.sizeBytes ?? 0), image, machine }
}

/** Calls {@link fetchOnHosts} for those hosts of a VM that answer. */
export async function fetchOnReachedHosts(
  deps: ConverterDeps,
  vm: VmDefinition,
  image: VmDefinition['image'],
  { signal = deps.stopped }: AbortOptions,
): Promise<void> {
  const { placement } = deps.vms
  // Hosts of an older release do not know this request.
  if (!placement.isReadByAll(6)) return
  const reached = (await placement.hosts(vm)).map(({ node }) => node)
  const hosts = vm.hosts.filter((host) => reached.includes(host))
  await fetchOnHosts(deps, hosts, image, signal)
}

/**
 * Has the hosts fetch a system while the VM still runs. A host that fetched it at boot would lose
 * its turn to one that lacks the scratch disk, and so the volumes.
 */
async function fetchOnHosts(
  { askHost }: ConverterDeps,
  hosts: VmDefinition['hosts'],
  image: VmDefinition['image'],
  signal: AbortSignal,
): Promise<void> {
  await Promise.all(hosts.map((node) => askHost(node, { type: 'fetch-image', image }, signal)))
}

/** Runs the state machine until the goal is reached. */
async function drive(
  deps: ConverterDeps,
  name: string,
  goal: Goal & { readonly extras?: Extras | undefined },
  signal: AbortSignal,
): Promise<void> {
  const { vms, logger } = deps
  let vm = await definitionOf(vms, name)
  for (let step = nextStep(vm, goal); step !== undefined; step = nextStep(vm, goal)) {
    const [before, done] = [vm, step]
    try {
      await perform(deps, step, vm, signal)
    } catch (error) {
      if (step !== 'discard' || (goal.to ?? survivalOf(vm)) !== survivalOf(vm)) throw error
      // The goal is reached, and the background loop retries the removal.
      return logger.log('info', 'old storage of a VM is kept', { vm: name, why: String(error) })
    }
    const { view, active } = await vms.leases.view(name)
    const change = (now: VmDefinition): VmDefinition | undefined => {
      const next = afterStep(now, { step: done, goal, before, epoch: String(view.epoch) })
      if (next === undefined) throw new ConflictError('it was started or changed meanwhile')
      if (next === now) return undefined
      const ordered = done === 'begin' ? stoppedOn(next, active) : next
      const whole = goal.extras ? withExtras(ordered, done, goal.to, goal.extras) : ordered
      // Snapshots stay behind with the storage that has them.
      const kept = whole.disk ? whole : { ...whole, snapshots: undefined }
      return { ...kept, version: versionOf(kept) }
    }
    vm = await vms.definitions.change(name, change, { signal })
    logger.log('info', 'conversion of a VM', { vm: name, step, survive: survivalOf(vm) })
  }
}

function withExtras(
  vm: VmDefinition,
  step: Step,
  to: Survival | undefined,
  { diskBytes, image, machine }: Extras,
): VmDefinition {
  if (step === 'begin') return { ...withLargerDisk(vm, diskBytes), image }
  return survivalOf(vm) === to ? { ...vm, ...machine } : vm
}

/** Undoes a failed or cancelled attempt, and returns the error for the caller. */
async function undoAfter(
  deps: ConverterDeps,
  name: string,
  cause: unknown,
  signal: AbortSignal,
): Promise<unknown> {
  try {
    const vm = await definitionOf(deps.vms, name)
    if (!isUnsettled(vm) && !vm.startsAgain) return cause
    await drive(deps, name, { id: newId() }, signal)
    const kept = `${name} keeps its data, and has --survive ${survivalOf(vm)}`
    return new NotReadyError(`${kept}, because the change failed: ${withRemedy(cause)}`, { cause })
  } catch (error) {
    // The background loop undoes it once the lock is free, and the hosts that it needs are up.
    const vm = deps.vms.definitions.get(name)
    return vm && needsScratchHost(vm) && error instanceof NotReadyError ? error : cause
  }
}

function newId(): string {
  return randomBytes(8).toString('hex')
}
