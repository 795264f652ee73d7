/** Finds the serial devices that a model names, and the machines that have them. See ADR 149. */
import { advise, type Advised } from '@mycelium/interface/errors'
import { SERIAL_PATH } from '../../constants.ts'
import type { ComposeModel, ComposeService, ProjectSource } from '../model/project-source.ts'

/** The guest's directory of ports. It has as many as a project may have devices. */
export const PORTS_FOLDER = '/run/serial'
const DEVICES_MAX = 4

/** A device that a project was given. Its place in the project's list is the number of its port. */
export interface SerialDevice {
  readonly path: string
  readonly node: string
}

interface DeviceEntry {
  /** The entry as the model has it: a text or a mapping. */
  readonly entry: unknown
  readonly source: string
  readonly target: string
}

export function devicesOf(service: ComposeService): DeviceEntry[] {
  return [service['devices'] ?? []].flat().map((entry: unknown) => {
    const { source: from = '', target: to = '' } = Object(entry) as Partial<DeviceEntry>
    const [source = '', target = ''] = typeof entry === 'string' ? entry.split(':') : [from, to]
    // The second part of a text may be the permissions.
    return { entry, source, target: target.startsWith('/') ? target : source }
  })
}

/** Returns the paths of the model's serial devices, in the order of their ports. */
export function serialPathsOf({ services }: ComposeModel): string[] {
  const sources = Object.values(services)
    .flatMap(devicesOf)
    .map(({ source }) => source)
  return [...new Set(sources)].filter((source) => SERIAL_PATH.test(source)).sort()
}

/** Returns the source with mounts of the guest's ports, whose copied nodes could not be opened. */
export function withSerialPorts(given: ProjectSource): ProjectSource {
  const paths = serialPathsOf(given.model)
  const services = { ...given.model.services }
  for (const [name, service] of Object.entries(services)) {
    const all = devicesOf(service)
    const ports = all.flatMap(({ source, target }) => {
      const port = paths.indexOf(source)
      return port < 0 ? [] : { type: 'bind', source: `${PORTS_FOLDER}/${port}`, target }
    })
    if (ports.length === 0) continue
    const devices = all.filter(({ source }) => !paths.includes(source)).map(({ entry }) => entry)
    services[name] = { ...service, devices, volumes: [...(service.volumes ?? []), ...ports] }
  }
  return { ...given, model: { ...given.model, services } }
}

interface KnownDevices {
  /** The devices that the settings of reachable machines list. */
  readonly listed: readonly SerialDevice[]
  /** The devices that the project has already. */
  readonly own: readonly SerialDevice[]
  readonly ofOthers: readonly (SerialDevice & { readonly project: string })[]
}

/** Returns the device for each path, or else why the project cannot have it. */
export function assignDevices(
  paths: readonly string[],
  { listed, own, ofOthers }: KnownDevices,
): { readonly devices: SerialDevice[]; readonly lacks: Advised[] } {
  const assign = (path: string): SerialDevice | Advised => {
    const found = listed.filter((one) => one.path === path)
    const kept = own.find((one) => one.path === path)
    // Its machine may be away for the moment.
    if (kept && (found.length === 0 || found.some(({ node }) => node === kept.node))) return kept
    const [device, second] = found
    if (device === undefined) {
      return advise(
        `no reachable full node lists ${path}`,
        'add it to serialDevices in the config.yaml of its machine, and restart that daemon',
      )
    }
    if (second) return advise(`several machines list ${path}`, 'use its path in /dev/serial/by-id')
    const holder = ofOthers.find((one) => one.path === path && one.node === device.node)
    return holder ? { message: `the project ${holder.project} has ${path}` } : device
  }
  if (paths.length > DEVICES_MAX)
    return {
      devices: [],
      lacks: [{ message: `a project can have at most ${DEVICES_MAX} serial devices` }],
    }
  const all = paths.map(assign)
  return {
    devices: all.filter((one) => 'node' in one),
    lacks: all.filter((one) => 'message' in one),
  }
}
