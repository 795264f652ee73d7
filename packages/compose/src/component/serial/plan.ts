/** Gives serial devices to a deploy, and tells what the loss of their machines would cause. */
import type { ActorOptions, Placer } from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import type { Advised } from '@mycelium/interface/errors'
import type { ComposeModel } from '../../core/model/project-source.ts'
import { assignDevices, type SerialDevice, serialPathsOf } from '../../core/serial/devices.ts'
import { SERIAL_RIGHT } from '../commands.ts'
import type { Context } from '../context.ts'
import { admitBeyond } from '../namespace-rights.ts'
import type { ProjectRecord } from '../store.ts'

/** The service under which a machine lists its devices. */
export const SERIAL_SERVICE = 'mycelium-serial'

export interface SerialSurvey {
  /** It is undefined if there are none. */
  readonly devices: SerialDevice[] | undefined
  readonly lacks: readonly Advised[]
  readonly changes: readonly string[]
}

/** @throws {ForbiddenError} it names a device, and the caller is no `admin` on the network */
export function surveySerial(
  { directory, records }: Context,
  { record, model }: { readonly record: ProjectRecord; readonly model: ComposeModel },
  options: ActorOptions,
): SerialSurvey {
  const paths = serialPathsOf(model)
  if (paths.length > 0) admitBeyond(SERIAL_RIGHT, options)
  const listed = directory
    .offersOf(SERIAL_SERVICE)
    .filter(({ isReached }) => isReached)
    .flatMap(({ node, details }) => (details?.['paths'] ?? []).map((path) => ({ path, node })))
  const ofOthers = records.all
    .filter(({ id }) => id !== record.id)
    .flatMap(({ name, serialDevices = [] }) =>
      serialDevices.map((one) => ({ ...one, project: name })),
    )
  const { serialDevices: own = [] } = record
  const { devices, lacks } = assignDevices(paths, { listed, own, ofOthers })
  const isChanged = deviceLines(devices).join() !== deviceLines(own).join()
  const changes = isChanged ? [`serial devices: ${deviceLines(devices).join(', ') || 'none'}`] : []
  return { devices: devices.length > 0 ? devices : undefined, lacks, changes }
}

export function deviceLines(devices: readonly SerialDevice[] = []): string[] {
  return devices.map(({ path, node }) => `${path} of ${node}`)
}

export function serialPlacer({ records }: Context): Placer {
  return {
    forecast: async (options) => {
      const all = await records.list(options)
      const without = (gone: ReadonlySet<NodeId>) =>
        all.flatMap(({ name, serialDevices = [] }) =>
          serialDevices
            .filter(({ node }) => gone.has(node as NodeId))
            .map(({ path }) => `the project ${name} lacks its serial device ${path}`),
        )
      return {
        without: (gone) => without(gone).map((message) => ({ severity: 'stopped', message })),
      }
    },
  }
}
