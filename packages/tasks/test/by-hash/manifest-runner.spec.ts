import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createSystemClock } from '@mycelium/interface/system'
import { expect, it, onTestFinished } from 'vitest'
import { BlobStore } from '../../src/by-hash/blob-store.ts'
import { BlobFetcher } from '../../src/by-hash/blob-transfer.ts'
import { ManifestRunner } from '../../src/by-hash/manifest-runner.ts'
import { encodeTaskManifest, nameOf, type TaskManifest } from '../../src/by-hash/manifest.ts'
import { createSharedRunner } from '../../src/task-runner.ts'
import { i32Const, packed, task, u32 } from '../kit/wasm.ts'

const MIB = 2 ** 20
const absent = (mebibytes: number) => ({ hash: 'a'.repeat(64), sizeBytes: mebibytes * MIB })

/** Returns a worker that can fetch nothing, and so runs only what its store has. */
function workerWith(mebibytes: number) {
  const [clock, folder] = [createSystemClock(), mkdtempSync(join(tmpdir(), 'blobs-'))]
  const store = new BlobStore({ clock, logger: { log: () => {} } }, { folder, bytesMax: 2 ** 32 })
  const open = () => Promise.reject(new Error('it has begun to fetch'))
  const fetcher = new BlobFetcher({ clock, store, channels: { open } })
  const runner = createSharedRunner({ clock }, { threadsMax: 1 })
  onTestFinished(async () => {
    await runner.stop()
    await store[Symbol.asyncDispose]()
    rmSync(folder, { recursive: true, force: true })
  })
  const deps = { runner, store, fetcher, threads: undefined }
  const worker = new ManifestRunner(deps, { memoryBytesMax: mebibytes * MIB })
  const run = (fields: Partial<TaskManifest>): Promise<unknown> => {
    const blobs = { module: absent(0), input: absent(0), files: [], source: 'ann' as NodeId }
    const rest = { args: [], env: [], memoryBytes: MIB, timeoutMs: 10_000 }
    return worker.run(encodeTaskManifest({ ...blobs, ...rest, ...fields }), {})
  }
  return { store, run }
}

it.each([{ input: absent(200) }, { module: absent(63) }, { memoryBytes: 9 * MIB }])(
  'refuses %j on a worker with 8 MiB, before it fetches anything',
  async (fields) => {
    const refusal = { code: 'ERR_TASKS_LIMIT', what: 'memory pages' }
    await expect(workerWith(8).run(fields)).rejects.toMatchObject(refusal)
  },
)

it('takes the largest module and input with the default limit', async () => {
  const largest = { module: absent(256), input: absent(256), memoryBytes: 512 * MIB }
  await expect(workerWith(512).run(largest)).rejects.toMatchObject({ code: 'ERR_TASKS_BLOB' })
})

it('leaves the output only the rest of the budget', async () => {
  const { store, run } = workerWith(1)
  const stored = async (bytes: Uint8Array) => nameOf(await store.put('ann', [bytes]))
  const custom = [0, ...u32(600_000), ...new Uint8Array(600_000)]
  const parts = { run: packed(i32Const(0), i32Const(MIB)), memory: [1, 16, 16] }
  const input = await stored(new Uint8Array())
  await run({ input, module: await stored(task(parts)) })
  const module = await stored(task({ ...parts, tail: custom }))
  await expect(run({ input, module })).rejects.toMatchObject({ what: 'output bytes' })
})
