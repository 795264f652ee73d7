/** The steps that take one machine away, or change a setting. */
import type { Random } from '@mycelium/interface'
import type { DrillNode } from '../drill-node.ts'
import { DEATHS } from '../failover-options.ts'
import { DrillFailedError } from '../until.ts'
import type { Machines } from './machines.ts'
import type { Releases } from './releases.ts'

/** The time limit of a drain, a rollout or an upgrade. Only a fault should exceed it. */
export const FOLLOW_MS_MAX = 900_000

export interface Scene {
  readonly machines: Machines
  readonly releases: Releases
  /** The machine that runs the guest. Without a guest, it is the leader. */
  readonly active: DrillNode
  /** How many steps of this kind came before. */
  readonly round: number
  readonly random: Random
  /** Waits while a machine is off, and until the client has had an answer without it. */
  readonly whileOff: () => Promise<void>
  /** Runs a command line that follows work in the network, with a time limit. */
  readonly follow: (node: DrillNode, args: readonly string[]) => Promise<string>
}

/** Executes a step, and resolves with a sentence about it. */
export type Step = (scene: Scene) => Promise<string>

/** The ways in which a machine dies, in rotation, the hardest first. */
const KILLS = [
  { how: 'plug', kill: (node: DrillNode) => node.pullPlug() },
  { how: 'machine', kill: (node: DrillNode) => node.failMachine() },
  { how: 'daemon', kill: (node: DrillNode) => node.killDaemon() },
] as const
/** A setting that needs a restart and does no harm. Its values begin above the default. */
const SETTING = { key: 'volumeScrubDays', first: 14, values: 100 } as const

/** Every other step of a kind hits the active machine, and the rest hit one of the others. */
function targetOf({ machines, active, round, random }: Scene): DrillNode {
  return round % 2 === 0 ? active : machines.after(active, 1 + random.below(2))
}

/** Kills a machine, and compares the outcome with what `capacity` has foretold. */
export const death: Step = async (scene) => {
  const node = targetOf(scene)
  const { how, kill } = KILLS[scene.round % KILLS.length] ?? KILLS[0]
  const { machines, lines } = await scene.machines.ask('placement.capacity', {})
  const told = `capacity had said: ${lines.join(' ')}`
  await kill(node)
  await scene.whileOff().catch((cause: unknown) => {
    if (!(cause instanceof DrillFailedError)) throw cause
    throw new DrillFailedError(`${cause.message}; ${told}`, { cause })
  })
  if (!machines.some((one) => one.node === node.id && one.isSurvived))
    throw new DrillFailedError(`the client was served without ${node.name}, but ${told}`)
  await node.restorePower()
  return `${node.name}: ${DEATHS[how]}`
}

export const drain: Step = async (scene) => {
  const node = targetOf(scene)
  const other = scene.machines.after(node)
  await scene.follow(other, ['drain', node.name])
  await node.pullPlug()
  await scene.whileOff()
  await node.restorePower()
  await scene.machines.waitWhole()
  await scene.follow(other, ['resume', node.name])
  return `${node.name} was drained, switched off and resumed`
}

export const settings: Step = async (scene) => {
  const { key } = SETTING
  const value = SETTING.first + (scene.round % SETTING.values)
  await scene.follow(targetOf(scene), ['config', 'set', key, `${value}`])
  await scene.machines.waitWhole()
  for (const node of scene.machines.nodes) {
    const { values } = await node.command('config.show', {})
    if (!values.some((one) => one.key === key && one.value === value))
      throw new DrillFailedError(`${node.name} does not have ${key} ${value} after the rollout`)
  }
  return `each machine restarted its daemon for ${key} ${value}`
}
