/** Runs a command in a new container that is modeled on a service's, like `docker compose run`. */
import { randomUUID } from 'node:crypto'
import { resolve } from 'node:path/posix'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { TarReader } from '@mycelium/images'
import { paxHeader, TAR_END_BYTES, tarPadding } from '@mycelium/interface/tar'
import { type Container, containerOf } from '../resources/containers.ts'
import { type EngineApi, parseAnswer, unless } from '../api/engine-api.ts'
import { connectProcess, type ExecRequest, type Execution } from './exec.ts'
import { failing } from '../resources/images.ts'
import { withJob } from '../api/job.ts'
import { readAppliedModel } from '../api/notes.ts'
import { mountsLike, TEMPORARY_LABEL } from '../resources/volumes.ts'

export interface OneOffRequest extends ExecRequest {
  /** Replaces the service's entrypoint, to which `command` is passed. Empty means none. */
  readonly entrypoint?: string | undefined
}

/** The further fields of an inspected container that a one-off container is made from. */
interface Template extends Container {
  readonly Config: Container['Config'] & { readonly Hostname: string }
  readonly HostConfig: Container['HostConfig'] & { readonly NetworkMode: string }
  readonly NetworkSettings: {
    readonly Networks: Readonly<Record<string, { readonly Links: readonly string[] | null }>>
  }
}

export async function withOneOff<T>(
  api: EngineApi,
  request: OneOffRequest,
  work: (execution: Execution) => Promise<T>,
): Promise<T> {
  const template = (await containerOf(api, request.service)) as Template
  const name = `mycelium-one-off-${randomUUID()}`
  // The job's shell exits when the connection ends, so not even a killed caller leaves a container.
  return await withJob(api, 'reads', async (job) => {
    await job.run('remove_at_exit', name)
    await api.call('POST /containers/create', { query: { name }, json: specOf(template, request) })
    await copySecrets(api, template, { service: request.service, to: name })
    const result = await work(await start(api, name, request))
    await job.run('sync')
    return result
  }).catch(failing(`a one-off container of ${request.service} cannot run`))
}

/** The container has no ports, aliases, fixed addresses or labels, so it gets no traffic. */
function specOf(template: Template, request: OneOffRequest): object {
  const { Id, Image, Config, HostConfig, NetworkSettings } = template
  const { command, entrypoint, user, workdir, terminal, stdin } = request
  const hasOwnHostname =
    !Id.startsWith(Config.Hostname) && !/^(?:host$|container:)/.test(HostConfig.NetworkMode)
  const hasInput = stdin !== undefined
  const networks = Object.entries(NetworkSettings.Networks)
  return {
    ...{ ...Config, Image, Cmd: command, Tty: terminal !== undefined },
    ...{ OpenStdin: hasInput, StdinOnce: hasInput, AttachStdin: hasInput },
    ...{ Hostname: hasOwnHostname ? Config.Hostname : '', MacAddress: '', ExposedPorts: {} },
    ...{ Labels: { [TEMPORARY_LABEL]: '' }, Healthcheck: { Test: ['NONE'] } },
    ...(entrypoint !== undefined && { Entrypoint: [entrypoint] }),
    ...(user !== undefined && { User: user }),
    ...(workdir !== undefined && { WorkingDir: workdir }),
    HostConfig: {
      ...{ ...HostConfig, Binds: [], Links: [], PortBindings: {}, ...mountsLike(template) },
      ...{ RestartPolicy: { Name: 'no' }, LogConfig: { Type: 'none' }, AutoRemove: true },
      ...(terminal && { ConsoleSize: [terminal.rows, terminal.columns] }),
    },
    NetworkingConfig: {
      EndpointsConfig: Object.fromEntries(networks.map(([name, { Links }]) => [name, { Links }])),
    },
  }
}

async function start(api: EngineApi, name: string, request: OneOffRequest): Promise<Execution> {
  const route = `/containers/${name}` as const
  const stream = await api.attach(`POST ${route}/attach`, {
    query: { stream: '1', stdin: request.stdin ? '1' : '0', stdout: '1', stderr: '1' },
  })
  // The engine responds once it waits, so the exit code cannot vanish with the container.
  const waiting = await api.stream(`POST ${route}/wait`, { query: { condition: 'removed' } })
  const ended = buffer(waiting)
  ended.catch(() => {}) // `exitCode` reports the error
  await api.call(`POST ${route}/start`)
  const hasEnded = async (): Promise<boolean> =>
    (await api.json<Container>(`GET ${route}/json`).catch(unless(404)))?.State.Status !== 'running'
  return {
    ...connectProcess(api, stream, { ...request, route, hasEnded }),
    exitCode: async () =>
      (parseAnswer((await ended).toString()) as { StatusCode: number }).StatusCode,
  }
}

/** Copies the secrets and configs that Compose writes into a container, as it mounts only files. */
async function copySecrets(
  api: EngineApi,
  from: Container,
  { service, to }: { readonly service: string; readonly to: string },
): Promise<void> {
  const model = (await readAppliedModel(api))?.model
  for (const [kind, directory] of [
    ['secrets', '/run/secrets'],
    ['configs', '/'],
  ] as const) {
    for (const { source, target = source } of model?.services[service]?.[kind] ?? []) {
      if (model?.[kind]?.[source]?.file !== undefined) continue
      const path = resolve(directory, target)
      const archive = await api
        .call(`GET /containers/${from.Id}/archive`, { query: { path } })
        .catch(unless(404))
      if (archive === undefined) continue
      const tar = Readable.from([renamed(archive, path)])
      await api.call(`PUT /containers/${to}/archive`, { query: { path: '/' }, tar })
    }
  }
}

/** Gives the only file of an archive its full path, so that the engine creates its directories. */
function renamed(archive: Uint8Array, path: string): Buffer {
  const parts = [...new TarReader().push(archive)]
  const content = Buffer.concat(parts.flatMap((part) => (part.type === 'entry' ? [] : part.bytes)))
  const { mode = 0, uid = 0, gid = 0 } = parts.find((part) => part.type === 'entry')?.entry ?? {}
  return Buffer.concat([
    paxHeader({ path: path.slice(1), mode, uid, gid, size: content.length }),
    content,
    tarPadding(content.length),
    new Uint8Array(TAR_END_BYTES),
  ])
}
