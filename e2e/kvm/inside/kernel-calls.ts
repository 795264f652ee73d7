/** Counts the calls of kernel functions on the whole machine, with kprobes. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'

const TRACING = '/sys/kernel/tracing'
const ENABLE = `${TRACING}/events/calls/enable`

export interface KernelCall {
  readonly name: string
  /** The function that made the call. */
  readonly caller: string
}

export class KernelCalls implements Disposable {
  /** @throws the system's error if the kernel lacks one of the functions */
  constructor(functions: readonly string[]) {
    // On entry to a function of x86-64, the top of the stack is the return address.
    const probes = functions.map((name) => `p:calls/${name} ${name} caller=$stack0:symbol\n`)
    appendFileSync(`${TRACING}/kprobe_events`, probes.join(''))
    writeFileSync(ENABLE, '1')
  }

  /** Resolves to the calls that were made while `work` ran. */
  async during(work: () => Promise<void>): Promise<readonly KernelCall[]> {
    writeFileSync(`${TRACING}/trace`, '')
    await work()
    const trace = readFileSync(`${TRACING}/trace`, 'utf8')
    return [...trace.matchAll(/ (\w+): \(.*\) caller=(\w+)/g)].map(([, name = '', caller = '']) => {
      return { name, caller }
    })
  }

  [Symbol.dispose](): void {
    writeFileSync(ENABLE, '0')
    writeFileSync(`${TRACING}/kprobe_events`, '')
  }
}
