/** A full node and three light nodes that are workers, for a program that `runContained` runs. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'

const [bundle = '', given = ''] = process.argv.slice(2)
process.argv[1] = bundle
export const folder: string = given
export const signal: AbortSignal = AbortSignal.timeout(1_700_000)

export const note = (line: string): void =>
  console.log(`${Math.round(process.uptime())} s: ${line}`)

export interface Workers {
  /** The full node, which runs no tasks. */
  readonly home: DrillNode
  readonly workers: readonly DrillNode[]
  /** The worker whose plug the test pulls. */
  readonly victim: DrillNode
  readonly formation: Formation
}

/** @param args - the arguments of the full node's daemon */
export async function formWorkers(...args: readonly string[]): Promise<Workers> {
  const ofWorkers = { folder: join(folder, 'workers'), args: ['--no-vms'] }
  mkdirSync(join(ofWorkers.folder, 'no-config'), { recursive: true })
  writeFileSync(join(ofWorkers.folder, 'no-config/config.yaml'), 'taskThreads: 1')
  const nodes = (await createWire(4, signal)).places.map((place, at) => {
    const [name, own] = at === 0 ? ['home', { folder, args }] : [`w${at}`, ofWorkers]
    return new DrillNode({ name, place, signal, ...own, args: ['--node-name', name, ...own.args] })
  })
  const [home, ...workers] = nodes
  const [victim] = workers
  assert(home && victim)
  const formation = new Formation({ signal, progress: note }, { nodes, slack: 5 })
  await formation.gather(workers)
  await formation.waitReady(nodes)
  await formation.wait(async () => {
    const found = await home.type(['service', 'find', 'mycelium-tasks', '-o', 'json']).catch(String)
    return workers.every(({ id }) => found.includes(id)) ? undefined : found
  }, 'the offers of all workers')
  note('three workers offer a thread each')
  return { home, workers, victim, formation }
}
