/** Lists and removes the volumes of the project. */
import { isAnonymous } from '../../core/apply/volume-changes.ts'
import { DataRefusedError } from '../../errors.ts'
import { type Container, listContainers, serviceOf } from './containers.ts'
import { type EngineApi, unless } from '../api/engine-api.ts'

/** The label of a container that exists only for one command. */
export const TEMPORARY_LABEL = 'mycelium.temporary'
/** The label in which Compose records a volume's key in the file. */
const KEY_LABEL = 'com.docker.compose.volume'
/** The shortest prefix that names an anonymous volume. */
const PREFIX_LENGTH_MIN = 12

export interface ProjectVolume {
  /** The engine's name, such as `shop_data`. An anonymous volume has 64 hexadecimal digits. */
  readonly name: string
  /** The total size of its files. Absent if they are stored elsewhere, as on a share. */
  readonly bytes?: number
  /** The services that mount it, running or not. */
  readonly users: { readonly service: string; readonly path: string }[]
}

interface Volume {
  readonly Name: string
  readonly Labels: Readonly<Record<string, string>> | null
  readonly UsageData?: { readonly Size: number }
}

export async function allVolumes(api: EngineApi): Promise<Volume[]> {
  return (await api.json<{ Volumes: Volume[] | null }>('GET /volumes')).Volumes ?? []
}

export async function listVolumes(api: EngineApi): Promise<ProjectVolume[]> {
  const { Volumes: measured } = await api.json<{ Volumes: Volume[] | null }>('GET /system/df', {
    query: { type: 'volume' },
  })
  const containers = await listContainers(api)
  return (await allVolumes(api))
    .map(({ Name: name }) => {
      const bytes = measured?.find((one) => one.Name === name)?.UsageData?.Size ?? -1
      return { name, ...(bytes >= 0 && { bytes }), users: usersOf(name, containers) }
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Finds a volume by its name, its key in the Compose file, or a prefix if it is anonymous. */
export async function findVolume(api: EngineApi, name: string): Promise<Volume> {
  const all = await allVolumes(api)
  const isMeant = ({ Name, Labels }: Volume): boolean =>
    Labels?.[KEY_LABEL] === name ||
    (isAnonymous(Name) && name.length >= PREFIX_LENGTH_MIN && Name.startsWith(name))
  const exact = all.filter(({ Name }) => Name === name)
  const meant = exact.length > 0 ? exact : all.filter(isMeant)
  if (meant.length === 1) return meant[0]!
  const names = (meant.length > 0 ? meant : all).map(({ Name }) => Name).sort()
  const problem = meant.length > 0 ? 'has several volumes' : 'has no volume'
  const remedy = names.length > 0 ? `: name one of ${names.join(', ')}` : ''
  throw new DataRefusedError(`the project ${problem} ${name}${remedy}`)
}

export async function removeVolume(api: EngineApi, wanted: string): Promise<string> {
  const { Name: name } = await findVolume(api, wanted)
  const services = new Set(usersOf(name, await listContainers(api)).map(({ service }) => service))
  if (services.size > 0) {
    throw new DataRefusedError(`the volume ${name} is in use by ${[...services].join(', ')}`, {
      remedy:
        'remove it from the ' +
        'Compose file and deploy again, or empty it with mycelium data rm --recursive PATH',
    })
  }
  // A command that was killed before it started its container has left that behind.
  const filters = JSON.stringify({ label: [TEMPORARY_LABEL], status: ['created'], volume: [name] })
  const query = { all: '1', filters }
  for (const { Id } of await api.json<{ Id: string }[]>('GET /containers/json', { query }))
    await api.call(`DELETE /containers/${Id}`).catch(unless(404, 409))
  if (!(await api.call(`DELETE /volumes/${name}`).catch(unless(409)))) {
    throw new DataRefusedError(
      `the volume ${name} is in use by a copy or by a container that is no service`,
      { remedy: 'try again when that has ended' },
    )
  }
  return name
}

/** Returns the part of a `HostConfig` that gives a new container the mounts of this one. */
export function mountsLike({ Id, Mounts }: Container): object {
  // The engine deletes inherited anonymous volumes with their last container, but not named ones.
  const anonymous = Mounts.filter(({ Name = '' }) => isAnonymous(Name))
  return {
    VolumesFrom: [Id],
    Mounts: anonymous.map(({ Name, Destination, RW }) => ({
      ...{ Type: 'volume', Source: Name, Target: Destination, ReadOnly: !RW },
      VolumeOptions: { NoCopy: true },
    })),
  }
}

function usersOf(name: string, containers: readonly Container[]): ProjectVolume['users'] {
  const users = containers.flatMap((container) =>
    container.Mounts.filter(({ Name }) => Name === name).map(({ Destination: path }) => ({
      service: serviceOf(container),
      path,
    })),
  )
  return [...new Map(users.map((user) => [`${user.service}:${user.path}`, user])).values()]
}
