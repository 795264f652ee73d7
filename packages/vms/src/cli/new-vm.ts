import { setTimeout } from 'node:timers/promises'
import { type CommandContext, type NodeOptions, pathsOf } from '@mycelium/component/cli'
import { carryOut, type CommandOptions, type CommandResult } from '../commands.ts'
import { newVmLines } from '../core/vm-lines.ts'

/** Between two looks at what images are waited for. */
const LOOK_MS = 500
/** For a guest to boot and to answer: one that is emulated on a busy machine takes a minute. */
const BOOT_MS_MAX = 120_000
/** Of one question for it. */
const WAIT_SECONDS = 10

type Vm = CommandResult<'vm.create'>['vm']

/** Has a VM made, and says meanwhile what is fetched for it. */
export async function createVm(
  input: CommandOptions<'vm.create'>,
  options: NodeOptions,
  context: CommandContext,
): Promise<Vm> {
  const { signal } = context
  const made = new AbortController()
  const telling = tellSteps(options, { ...context, signal: made.signal })
  try {
    return (await carryOut('vm.create', input, { paths: pathsOf(options), signal })).vm
  } finally {
    made.abort()
    await telling
  }
}

/** Never rejects: whether the images come is another's matter. */
async function tellSteps(
  options: NodeOptions,
  { signal, progress }: CommandContext,
): Promise<void> {
  const told = new Set<string>()
  try {
    while (!signal.aborted) {
      const { making = [] } = await carryOut('image.list', {}, { paths: pathsOf(options), signal })
      for (const { name, step } of making) {
        const line = `${name} is made here first: ${step}`
        if (!told.has(line)) progress(line)
        told.add(line)
      }
      await setTimeout(LOOK_MS, undefined, { signal })
    }
  } catch {
    // The VM is made, or is not: that is told by whoever asked for it.
  }
}

/** Waits until a new VM answers, as far as that is seen from here, and says what is true then. */
export async function describeNewVm(
  { name }: Vm,
  options: NodeOptions,
  { signal, progress, typed }: CommandContext,
): Promise<readonly string[]> {
  const endMs = performance.now() + BOOT_MS_MAX
  progress(`${name} boots`)
  for (;;) {
    const input = { name, waitSeconds: WAIT_SECONDS }
    const found = await carryOut('vm.reach', input, { paths: pathsOf(options), signal })
    if (found.isSettled || performance.now() >= endMs)
      return newVmLines(found).map((line) => typed(line))
  }
}
