/** The steps that roll a good or a bad release over the machines. */
import { readFile } from 'node:fs/promises'
import { MANAGER_LEASES } from '@mycelium/management/component'
import { oldProcesses, type SeenProcess } from '../../core/old-processes.ts'
import type { CommandResult } from '../../node-client.ts'
import type { DrillNode } from '../drill-node.ts'
import { DrillFailedError } from '../until.ts'
import type { Machines } from './machines.ts'
import type { Release, ReleaseFault } from './releases.ts'
import { FOLLOW_MS_MAX, type Scene, type Step } from './steps.ts'

type Status = CommandResult<'upgrades.status'>

/** How long a release must stay healthy, and how long one may hang. The defaults are minutes. */
const HOLD = ['--hold-seconds', '3']
const HANG = ['--try-seconds', '15']

export const upgrade: Step = async (scene) => {
  const release = await scene.releases.pack()
  const before = await processesOf(scene.machines)
  await scene.follow(scene.active, ['upgrade', release.path, ...HOLD])
  await expectReplaced(scene.machines, { release, before })
  return `all machines run ${release.version}, and no old process is left`
}

export const crash: Step = (scene) => tryBadRelease(scene, 'crash')
export const hang: Step = (scene) => tryBadRelease(scene, 'hang')

/** Cuts the power of the manager once the first machine has passed its try. */
export const manager: Step = async (scene) => {
  const { machines, active } = scene
  const release = await scene.releases.pack()
  const before = await processesOf(machines)
  await active.type(['upgrade', release.path, ...HOLD, '--no-wait'])
  const hasBegun = ({ nodes }: Status): boolean =>
    nodes.some(({ version, state }) => version === release.version && state === 'current')
  await waitForUpgrade(machines, 'the upgrade of the first machine', hasBegun)
  const victim = await managerOf(machines)
  await victim.pullPlug()
  const successor = await managerOf(machines, victim)
  await scene.whileOff()
  await victim.restorePower()
  await waitForUpgrade(machines, 'the upgrade', ({ upgrade: now }) => now.state === 'done')
  await expectReplaced(machines, { release, before })
  return (
    `${victim.name} lost power while it managed the upgrade to ${release.version}, ` +
    `and ${successor.name} went on`
  )
}

/** Waits for a status of the upgrade. Rejects if the upgrade stops. */
async function waitForUpgrade(
  machines: Machines,
  what: string,
  isReached: (status: Status) => boolean,
): Promise<void> {
  const check = async (): Promise<string | undefined> => {
    const status = await machines.ask('upgrades.status', {}).catch(String)
    if (typeof status === 'string') return status
    if (status.upgrade.state === 'stopped') throw new DrillFailedError(status.upgrade.message)
    return isReached(status) ? undefined : status.upgrade.message
  }
  await machines.formation.wait(check, what, FOLLOW_MS_MAX)
}

async function tryBadRelease(scene: Scene, fault: ReleaseFault): Promise<string> {
  const { machines, active } = scene
  const { version: good } = await active.command('status', {})
  const release = await scene.releases.pack(fault)
  const line = ['upgrade', release.path, ...HOLD, ...(fault === 'hang' ? HANG : [])]
  const said = await scene.follow(active, line).catch(String)
  await expectVersion(machines, good)
  const { upgrade: now } = await active.command('upgrades.status', {})
  if (now.state !== 'stopped') throw new DrillFailedError(`the upgrade is ${now.state}: ${said}`)
  // The program of a release lies in the data directory, which has the machine's name.
  const starts = await readFile(release.startsPath, 'utf8')
  const tried = machines.nodes
    .map(({ name }) => name)
    .filter((name) => starts.includes(`/${name}/`))
  if (tried.length !== 1) throw new DrillFailedError(`it ran on ${tried.length} machines: ${said}`)
  const does = fault === 'crash' ? 'crashes' : 'hangs'
  return `a release that ${does} stopped at ${tried.join()}, which runs ${good} again`
}

/**
 * Waits until a machine other than `former` manages the upgrade. The first must be managing another
 * machine's try, because a power cut in its own try would rightly stop the upgrade.
 */
async function managerOf(machines: Machines, former?: DrillNode): Promise<DrillNode> {
  let found: DrillNode | undefined
  const check = async (): Promise<string | undefined> => {
    const { leases } = await machines.ask('lease.list', {})
    const holder = leases.find(({ name }) => name === MANAGER_LEASES.upgrades)?.holder
    const { nodes } = await machines.ask('upgrades.status', {})
    const isDue = former ?? nodes.some(({ node, state }) => state === 'trying' && node !== holder)
    found = machines.nodes.find((node) => isDue && node.id === holder && node !== former)
    return found ? undefined : `the manager is ${holder ?? 'nobody'}`
  }
  while (found === undefined)
    await machines.formation.wait(() => check().catch(String), 'finding a manager')
  return found
}

async function expectVersion(machines: Machines, wanted: string): Promise<void> {
  await machines.waitWhole()
  for (const node of machines.nodes) {
    const { version } = await node.command('status', {})
    if (version !== wanted)
      throw new DrillFailedError(`${node.name} runs ${version}, not ${wanted}`)
  }
}

/** Checks that every daemon runs the release, and that no process of `before` is left. */
async function expectReplaced(
  machines: Machines,
  { release, before }: { readonly release: Release; readonly before: readonly SeenProcess[] },
): Promise<void> {
  await expectVersion(machines, release.version)
  // A replaced process may take a moment to exit.
  await machines.formation.wait(async () => {
    const old = oldProcesses(before, await processesOf(machines))
    return old.map(({ args }) => args.join(' ').slice(0, 200)).join('; ') || undefined
  }, 'the end of the old processes')
}

async function processesOf({ nodes }: Machines): Promise<readonly SeenProcess[]> {
  const found: SeenProcess[] = []
  for (const pid of nodes.flatMap(({ pids }) => pids)) {
    const line = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '') // it has ended
    // A zombie has no command line.
    if (line !== '') found.push({ pid, args: line.split('\0') })
  }
  return found
}
