/** The calls for arguments, the environment, clocks, random bytes and the exit. */
import { type Calls, CLOCK_MAX, ERRNO, fail } from './abi.ts'
import { type CallContext, originOf } from './call-context.ts'
import { type GuestMemory, sizeOf } from './guest-memory.ts'
import { CLOCK_STEP_NS } from './limits.ts'

/** Fills a buffer from the random stream, beginning at one of its blocks of 16 bytes. */
export type RandomStream = (target: Uint8Array, blockIndex: number) => void

const RANDOM_BLOCK_BYTES = 16

/** `proc_exit` throws this through the program's stack. */
export class ProgramExit extends Error {
  readonly code: number

  constructor(code: number) {
    super(`exit code ${code}`)
    this.code = code
  }
}

type Name =
  | `${'args' | 'environ'}_${'get' | 'sizes_get'}`
  | `clock_${'res' | 'time'}_get`
  | `proc_${'exit' | 'raise'}`
  | 'random_get'
  | 'sched_yield'

export function processCalls(
  context: CallContext,
  init: {
    readonly args: readonly string[]
    readonly env: readonly string[]
    readonly random: RandomStream
  },
): Calls<Name> {
  const { memory, state } = context
  const [args, env] = [listCalls(memory, init.args), listCalls(memory, init.env)]
  return {
    args_get: args.get,
    args_sizes_get: args.measure,
    environ_get: env.get,
    environ_sizes_get: env.measure,
    clock_res_get(clock, resultAt) {
      if (clock > CLOCK_MAX) fail('inval')
      memory.view(resultAt, 8).setBigUint64(0, CLOCK_STEP_NS, true)
    },
    clock_time_get(clock, _precision, resultAt) {
      if (clock > CLOCK_MAX) fail('inval')
      const result = memory.view(resultAt, 8)
      state.nowNs += CLOCK_STEP_NS
      result.setBigUint64(0, state.nowNs - originOf(context, clock), true)
    },
    random_get(at, length) {
      init.random(memory.bytes(at, length), state.randomBlockCount)
      state.randomBlockCount += Math.ceil(length / RANDOM_BLOCK_BYTES)
    },
    proc_exit(code) {
      throw new ProgramExit(code)
    },
    proc_raise: () => ERRNO.notsup,
    sched_yield: () => ERRNO.success,
  }
}

/** Returns the two calls that pass a list of strings to the program. */
function listCalls(
  memory: GuestMemory,
  texts: readonly string[],
): Record<'get' | 'measure', (firstAt: number, secondAt: number) => void> {
  const strings = texts.map((text) => new TextEncoder().encode(`${text}\0`))
  return {
    get(pointersAt, bufferAt) {
      const pointers = memory.view(pointersAt, 4 * strings.length)
      const buffer = memory.bytes(bufferAt, sizeOf(strings))
      let offset = 0
      for (const [index, bytes] of strings.entries()) {
        pointers.setUint32(4 * index, bufferAt + offset, true)
        buffer.set(bytes, offset)
        offset += bytes.length
      }
    },
    measure(countAt, sizeAt) {
      memory.view(countAt, 4).setUint32(0, strings.length, true)
      memory.view(sizeAt, 4).setUint32(0, sizeOf(strings), true)
    },
  }
}
