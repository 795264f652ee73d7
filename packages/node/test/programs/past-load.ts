/** Leaves dead buffers behind, and prints in which simulated periods their memory is released. */
import { readFileSync } from 'node:fs'
import { mock } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { trimMalloc } from '@mycelium/ram'
import { tuneOldGeneration } from '../../src/engine.ts'

const clocks = { seconds: 10, user: 0, system: 0 }
const survivors: Buffer[] = []
let trimming: Promise<void> | undefined

const anonymousMib = (): number =>
  Number(/RssAnon:\s+(\d+)/.exec(readFileSync('/proc/self/status', 'latin1'))?.[1]) / 1_024

/** Leaves 48 MiB of old garbage between live buffers, which `free` alone does not give back. */
function burst(): void {
  const buffers = Array.from({ length: 768 }, () => {
    survivors.push(Buffer.allocUnsafeSlow(2_048))
    return Buffer.allocUnsafeSlow(65_536).fill(1)
  })
  gc!()
  gc!()
  buffers.length = 0
}

async function releases(seconds: number, cpuShare: number): Promise<boolean> {
  const before = anonymousMib()
  for (let second = 0; second < seconds; second++) {
    clocks.seconds++
    clocks.user += cpuShare * 1e6
    mock.timers.tick(1_000)
    for (let awaited; awaited !== trimming; await turn()) await (awaited = trimming)
    trimming = undefined
  }
  return anonymousMib() < before - 32
}

mock.timers.enable({ apis: ['setInterval'] })
process.uptime = () => clocks.seconds
process.cpuUsage = () => clocks
let trimCount = 0
tuneOldGeneration(() => {
  trimCount++
  return (trimming = trimMalloc())
})
burst()
console.log('under load:', await releases(60, 1))
console.log('quiet:', await releases(30, 0))
burst()
console.log('soon again:', await releases(150, 0))
console.log('later, under light load:', await releases(30, 0.2))
await releases(360, 0)
trimCount = 0
await releases(360, 0)
console.log('trims in six idle minutes:', trimCount)
