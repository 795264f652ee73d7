/** Works until V8's best compiler has taken a function. Needs `--allow-natives-syntax`. */
import { setImmediate } from 'node:timers/promises'
import { runInThisContext } from 'node:vm'
import { tuneEngine } from '../../src/engine.ts'

const isOptimised = runInThisContext('(f) => %ActiveTierIsTurbofan(f)') as (f: unknown) => boolean
let sum = 0

function hot(): void {
  for (let step = 0; step < 100; step++) sum = (sum + step) % 1_000
}

function work(): void {
  for (let call = 0; call < 20_000; call++) hot()
}

tuneEngine()
work()
console.log('at first:', isOptimised(hot))
// However small a share of a processor this machine can spare, it counts as work.
process.uptime = () => 0
while (!isOptimised(hot)) {
  await setImmediate()
  work()
}
console.log('busy:', isOptimised(hot))
