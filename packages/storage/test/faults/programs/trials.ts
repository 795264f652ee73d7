/**
 * The program that `startRig` runs in its container. Any failure ends it and prints the history.
 */
import assert from 'node:assert/strict'
import type { RigInit } from '../container.ts'
import { FAULTS, tryFault } from '../faults.ts'
import { tryPowerCuts } from '../power-cuts.ts'
import { Rig } from '../rig.ts'
import { ROOT, run } from '../tools.ts'

/** The time limit of one fault or power cut, which normally takes seconds. */
const TRIAL_MS_MAX = 300_000
const STORY_LINES_MAX = 60

assert.equal(process.ppid, 1, 'only startRig may start this')
const init = JSON.parse(process.argv[2] ?? '') as RigInit
const story: string[] = []
let trial = 'start'
let startedAt = 0
const seconds = (): string => ((performance.now() - startedAt) / 1_000).toFixed(1)
const deadline = setTimeout(() => assert.fail('it does not end'), TRIAL_MS_MAX)

process.on('uncaughtException', (error) => {
  console.log([...story, `FAILED ${trial} (${init.dataPath}): ${error.stack}`].join('\n'))
  process.exit(1)
})

function note(line: string): void {
  if (story.push(`  ${seconds()} ${line}`) > STORY_LINES_MAX) story.shift()
}

function begin(name: string): void {
  trial = name
  story.length = 0
  startedAt = performance.now()
  deadline.refresh()
}

// The mount is shared, so that unmounting a disk here also removes it from the guests' namespaces.
await run(['mount', '--make-shared', '-t', 'tmpfs', '-o', 'mode=700', 'none', ROOT])
await run(['ip', 'link', 'set', 'lo', 'up'])
const rig = new Rig(init, note)
await rig.start()
const { dataPath } = await rig.owner.order('look')
for (const name of init.faults) {
  begin(`${name} under ${init.workloads.join(', ')}`)
  await tryFault(rig, FAULTS[name]!)
  console.log(`ok ${trial} (${dataPath}, ${seconds()} s)`)
}
for (const workload of init.cutsMax > 0 ? init.workloads : []) {
  begin(`power-cuts under ${workload}`)
  rig.workloads = [workload]
  const cuts = tryPowerCuts(rig, init.cutsMax)
  let count = 0
  for (; !(await cuts.next()).done; count++) deadline.refresh()
  console.log(`ok ${trial} (${dataPath}, ${count} cuts, ${seconds()} s)`)
}
process.exit()
