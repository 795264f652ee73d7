/** Recognizes a project that is deployed again under another name, as from a renamed directory. */
import { createHash } from 'node:crypto'
import type { AbortOptions } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import type { Input } from '../commands.ts'
import type { Context, Lan } from '../context.ts'
import { offeredHealth } from '../status/health-offers.ts'
import type { ProjectRecord } from '../store.ts'

type Source = Input<'project.deploy'>['source']

const sorted = (names: readonly string[]): string => names.toSorted().join()

/** Digests the names of a project's services and volumes, and its port numbers. */
export function shapeOf({ model, ports }: Source): string {
  const parts = [
    Object.keys(model.services),
    Object.keys(model['volumes'] ?? {}),
    ports.map(({ port, protocol }) => `${port}/${protocol}`),
  ]
  return createHash('sha256').update(parts.map(sorted).join('\n')).digest('hex')
}

/**
 * Returns a warning for each project of its namespace that a new one resembles.
 * @param ports - the new project's ports, as the LAN lists them
 */
export async function similarWarnings(
  { records, directory }: Context,
  { name, source }: Input<'project.deploy'>,
  {
    ports,
    lan,
    record,
  }: { readonly record: ProjectRecord; readonly ports: readonly string[]; readonly lan: Lan },
  options: AbortOptions,
): Promise<string[]> {
  const shape = shapeOf(source)
  // An older release has stored no shape, but its running projects publish these two lists.
  const looksAlike = (other: string): boolean =>
    sorted(Object.keys(offeredHealth(directory, other) ?? {})) ===
      sorted(Object.keys(source.model.services)) &&
    sorted(lan.vms.find(({ vm }) => vm === other)?.ports ?? []) === sorted(ports)
  const isSimilar = (other: ProjectRecord): boolean =>
    other.shape === undefined ? looksAlike(other.name) : other.shape === shape
  return (await records.list(options))
    .filter((other) => other.namespace === record.namespace)
    .filter((other) => other.name !== name && other.stage !== 'removing' && isSimilar(other))
    .map((other) =>
      toDo(
        `the project ${other.name} has the same services and ports, but ${name} is a new ` +
          'project without its data',
        `give --name ${other.name} to change that one instead`,
      ),
    )
}
