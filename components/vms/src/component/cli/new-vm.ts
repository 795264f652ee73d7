/** Creates a VM from the CLI and reports progress until it is reachable. */
import { setTimeout } from 'node:timers/promises'
import { NotReadyError } from '@mycelium/component'
import { acceptLosses, type ActionContext, isAsked } from '@mycelium/component/cli'
import { execute, type CommandOptions, type CommandResult } from '../commands.ts'
import { warningLine } from './warning-line.ts'
import { ignoredDelay } from '../../core/health/delay-texts.ts'
import { linkLines } from '../../core/placement/link-estimate.ts'
import { loginLines, newVmLines } from '../../core/describe/vm-lines.ts'

/** How often the progress of image builds is polled. */
const POLL_INTERVAL_MS = 500
/**
 * How long to wait for a new guest to respond. An emulated guest on a busy machine takes a minute.
 */
const BOOT_MS_MAX = 120_000
/** How long one `vm.reach` request waits. */
const WAIT_SECONDS = 10

type Vm = CommandResult<'vm.create'>['vm']

/**
 * Asks at a terminal before a VM takes memory that other programs use, or is emulated because of a
 * default. A script gets the same warnings with the new VM. Resolves to false if the user declines.
 */
export async function acceptCosts(
  input: CommandOptions<'vm.create'>,
  options: { readonly yes?: boolean; readonly isModeChosen: boolean },
  context: ActionContext,
): Promise<boolean> {
  if (!isAsked(options, context)) return true
  const plan = await execute('vm.plan', input, context)
  return await acceptLosses(costsToAccept(plan, options), options, context)
}

export function costsToAccept(
  { crowded = [], emulationCost }: Pick<CommandResult<'vm.plan'>, 'crowded' | 'emulationCost'>,
  { isModeChosen }: { readonly isModeChosen: boolean },
): string[] {
  if (isModeChosen || emulationCost === undefined) return crowded
  return [...crowded, `with --survive memory ${emulationCost}. With --survive disk it gets KVM`]
}

/** Creates a VM, and prints the progress of building its image meanwhile. */
export async function createVm(
  input: CommandOptions<'vm.create'>,
  context: ActionContext,
): Promise<Vm> {
  if (
    (input.survive ?? 'memory') !== 'memory' ||
    input.encrypt ||
    input.diskMebibytes ||
    input.lanDevice ||
    (input.tpm ?? input.secureBoot ?? input.cdrom)
  ) {
    await checkDaemon(input, context)
  }
  const made = new AbortController()
  const telling = reportSteps({ ...context, signal: made.signal })
  try {
    const { vm } = await execute('vm.create', input, context)
    for (const line of ignoredDelay(input, vm)) context.note(warningLine(line))
    if (context.isForPeople) for (const line of linkLines(vm)) context.progress(context.typed(line))
    if (context.isForPeople && vm.siteDelay) context.progress(vm.siteDelay)
    return vm
  } finally {
    made.abort()
    await telling
  }
}

/** Rejects if the daemon is so old that it would silently ignore an option. */
async function checkDaemon(
  { name, image, lanDevice, tpm, secureBoot, cdrom }: CommandOptions<'vm.create'>,
  init: ActionContext,
): Promise<void> {
  const input = { name, image, network: false, survive: 'disk', lanDevice } as const
  const plan = await execute('vm.plan', { ...input, tpm, secureBoot, cdrom }, init)
  const option = [
    !plan.survive && '--survive disk',
    lanDevice && !plan.lanDevice && '--lan-device',
    (tpm ?? secureBoot ?? cdrom) && !plan.hasExtras && '--tpm, --secure-boot and --cdrom',
  ].findLast(Boolean)
  if (!option) return
  throw new NotReadyError(`the daemon is older than this command, and lacks ${option}`, {
    fix: 'restart the daemon to update it',
  })
}

/** Prints the steps of image builds until `signal` aborts. Never rejects. */
async function reportSteps({ paths, signal, progress }: ActionContext): Promise<void> {
  const told = new Set<string>()
  try {
    while (!signal.aborted) {
      const { making = [] } = await execute('image.list', {}, { paths, signal })
      for (const { name, step } of making) {
        const line = `building the image ${name} first: ${step}`
        if (!told.has(line)) progress(line)
        told.add(line)
      }
      await setTimeout(POLL_INTERVAL_MS, undefined, { signal })
    }
  } catch {
    // The `vm.create` request reports any failure.
  }
}

/**
 * Waits until a new VM responds, if this machine can reach it, and returns lines about its state.
 */
export async function describeNewVm(
  {
    name,
    ...wanted
  }: Pick<CommandOptions<'vm.create'>, 'name' | 'ports' | 'sshKeys' | 'cloudInit'>,
  { paths, signal, progress, typed }: ActionContext,
): Promise<readonly string[]> {
  const endMs = performance.now() + BOOT_MS_MAX
  progress(`${name} boots`)
  for (let round = 0; ; round++) {
    const input = { name, waitSeconds: WAIT_SECONDS }
    const found = await execute('vm.reach', input, { paths, signal })
    if (found.isSettled || performance.now() >= endMs)
      return [...newVmLines(found), ...loginLines(found, wanted)].map((line) => typed(line))
    if (round === 0 && found.vm.firmware)
      progress(
        typed(
          `it does not answer yet; Ctrl-C ends only this wait. Look: mycelium vm screen ${name}`,
        ),
      )
  }
}
