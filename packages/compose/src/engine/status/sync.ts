/** Flushes the guest's own disks. A plain `sync` would also wait for a share that is gone. */
import { failureMessage } from '../../core/apply/failure-message.ts'
import { ComposeFailedError } from '../../errors.ts'
import { listContainers, serviceOf } from '../resources/containers.ts'
import { type EngineApi, unless } from '../api/engine-api.ts'
import { exec } from '../streams/exec.ts'
import type { Probe } from './probe.ts'

export async function syncDisks(api: EngineApi, probe: Probe): Promise<void> {
  const lines = await probe
    .run('sync -f /disk /volumes 2>&1', api.signal)
    .catch((error: unknown) => {
      const isFull =
        error instanceof ComposeFailedError && /no space left|quota exceeded/i.test(error.message)
      if (!isFull) throw error
    })
  if (lines === undefined) return await syncInService(api)
  if (lines.length === 0) return
  const said = lines.join(' ')
  throw new ComposeFailedError(failureMessage("the guest's disk cannot be flushed", { said }))
}

/**
 * No container can start on a full disk without a reserve, as earlier releases made it. A service
 * that runs and has `sync` can still flush it. If there is none, the kernel's write-back must do:
 * an error would block the deploy that grows the disk.
 */
async function syncInService(api: EngineApi): Promise<void> {
  for (const container of await listContainers(api)) {
    if (container.State.Status !== 'running') continue
    const request = { service: serviceOf(container), command: ['sync', '-f', '/'] }
    const execution = await exec(api, request).catch(unless(404, 409, 500))
    if (execution === undefined) continue
    for await (const _ of execution.output);
    if ((await execution.exitCode()) === 0) return
  }
}
