/**
 * Reads a container's files when its layer has reached the guest's quota.
 *
 * To open a container's files, the engine creates a directory in its layer (Moby,
 * `internal/mounttree/switchroot_linux.go`). A stand-in has the same files below a layer of its
 * own. That layer has no quota, because the stand-in never starts. See ADR 76.
 */
import { randomUUID } from 'node:crypto'
import { dirname } from 'node:path/posix'
import { EngineRefusedError } from '../../errors.ts'
import type { Container } from '../resources/containers.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { TOOLS_IMAGE, withJob } from '../api/job.ts'
import { mountsLike, TEMPORARY_LABEL } from '../resources/volumes.ts'

const NOT_OPENED = /Error setting up pivot dir|disk quota exceeded/

/** Calls `read` with the container's id, and with a stand-in's if its files cannot be opened. */
export async function withReadable<T>(
  api: EngineApi,
  container: Container,
  read: (id: string) => Promise<T>,
): Promise<T> {
  try {
    return await read(container.Id)
  } catch (error) {
    if (!(error instanceof EngineRefusedError && NOT_OPENED.test(error.message))) throw error
  }
  const name = `mycelium-stand-in-${randomUUID()}`
  return await withJob(api, 'layers', async (job) => {
    await job.run('remove_at_exit', name)
    await api.call('POST /containers/create', {
      query: { name },
      json: {
        ...{ Image: TOOLS_IMAGE, Cmd: ['none'], Labels: { [TEMPORARY_LABEL]: '' } },
        HostConfig: { ...mountsLike(container), NetworkMode: 'none' },
      },
    })
    await job.run('stack_layers', await layerOf(api, container.Id), await layerOf(api, name))
    return await read(name)
  })
}

async function layerOf(api: EngineApi, id: string): Promise<string> {
  const { GraphDriver } = await api.json<{ GraphDriver: { Data: { UpperDir: string } } }>(
    `GET /containers/${id}/json`,
  )
  return dirname(GraphDriver.Data.UpperDir)
}
