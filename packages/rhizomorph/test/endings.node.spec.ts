/** Tests terminating a thread or a process in the middle of a transfer. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { expect, it } from 'vitest'

const module = new URL('endless-transfer.ts', import.meta.url).href
const BEGIN = `const { transferForEver } = await import('${module}'); await transferForEver();`
const CONDITIONS = '--conditions=@mycelium/source'
/** The number of rounds. Each is terminated at a different moment. */
const ROUNDS = 2

it('terminating a thread in the middle of a transfer ends only that thread', async () => {
  for (let round = 0; round < ROUNDS; round++) {
    const program = `${BEGIN} (await import('node:worker_threads')).parentPort.postMessage('begun')`
    const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(program)}`), {
      execArgv: [CONDITIONS],
    })
    await once(worker, 'message')
    expect(await worker.terminate()).toBe(1)
  }
})

it('a process that exits in the middle of a transfer keeps its exit code', async () => {
  for (let round = 0; round < ROUNDS; round++) {
    const args = [CONDITIONS, '--input-type=module', '--eval', `${BEGIN} process.exit(7)`]
    const child = spawn(process.execPath, args, { stdio: 'inherit' })
    expect(await once(child, 'exit')).toEqual([7, null])
  }
})
