/** Runs C and C++ compilers, as many at once as the machine can hold. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { availableParallelism } from 'node:os'

/** The free memory that each compiler must have. A Raspberry Pi has more CPUs than gibibytes. */
const COMPILER_BYTES = 2 ** 30

let freeSlots = Math.max(
  1,
  Math.min(availableParallelism(), Math.floor(process.availableMemory() / COMPILER_BYTES)),
)
const waiting: (() => void)[] = []

/** Waits for a free slot and runs a compiler, with its output on standard error. */
export async function runCompiler(compiler: string, args: readonly string[]): Promise<void> {
  if (freeSlots > 0) freeSlots--
  else await new Promise<void>((resolve) => waiting.push(resolve))
  try {
    const child = spawn(compiler, args, { stdio: ['ignore', 2, 2] })
    const [code, signal] = (await once(child, 'exit')) as [number | null, string | null]
    if (code !== 0) throw new Error(`${compiler} ${args.join(' ')} ended with ${code ?? signal}`)
  } finally {
    const next = waiting.shift()
    if (next === undefined) freeSlots++
    else next()
  }
}
