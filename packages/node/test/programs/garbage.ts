/** Produces garbage, and prints how V8's young generation responds. */
import { mock } from 'node:test'
import { getHeapSpaceStatistics } from 'node:v8'
import { tuneEngine } from '../../src/engine.ts'

const MIB = 2 ** 20
const clocks = { seconds: 10, user: 0, system: 0 }
const survivors: object[] = []

const youngBytes = (): number =>
  getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')!.space_size

/** Allocates for 20 simulated seconds, and returns the largest size of the young generation. */
function allocate(cpuShare: number): number {
  let bytes = 0
  for (let second = 0; second < 20; second++) {
    clocks.seconds++
    clocks.user += cpuShare * 1e6
    mock.timers.tick(1_000)
    for (let at = 0; at < 100_000; at++) survivors[at] = { at }
    bytes = Math.max(bytes, youngBytes())
  }
  return bytes
}

mock.timers.enable({ apis: ['setInterval'] })
process.uptime = () => clocks.seconds
process.cpuUsage = () => clocks
tuneEngine(async () => {})
const [idleMib, loadedMib] = [allocate(0.1) / MIB, allocate(1) / MIB]

let buffersMib = 0
for (let count = 0; count < 2_048; count++) {
  survivors[0] = Buffer.allocUnsafeSlow(MIB)
  buffersMib = Math.max(buffersMib, process.memoryUsage().arrayBuffers / MIB)
}
console.log(JSON.stringify({ idleMib, loadedMib, buffersMib }))
