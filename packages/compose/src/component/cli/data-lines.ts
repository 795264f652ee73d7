/** Formats a project's volumes, files and passwords. */
import { asRaw, type PlainLines, renderTable } from '@mycelium/component/cli'
import { bytesText } from '@mycelium/component/core'
import { writablePaths } from '../../core/apply/guest-model.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { emptyVolumes, shortVolumeName } from '../../core/apply/volume-changes.ts'
import { envLine } from '../../core/model/variables.ts'
import type { Commands, Result } from '../commands.ts'
import { rows } from './deploy/lines.ts'

export function renderBytes(bytes: number): string {
  return bytesText(bytes, { decimals: 1, smallest: 'bytes' })
}

/** Returns the rows of a plan on data. For an existing project, its engine names the volumes. */
export function dataLines(source: ProjectSource, isNew: boolean): string[] {
  const empty = isNew ? emptyVolumes(source, { names: [], mounted: [] }) : []
  const bound = [...new Set(writablePaths(source.model))].map((path) =>
    path === '.' ? path : `./${path}`,
  )
  const advice = source.isStartDeferred
    ? `no service starts until you run: mycelium start ${source.name}`
    : 'to copy data in before the first start, give --no-start'
  return [
    ...rows('volumes', empty.length > 0 ? [`empty at first: ${empty.join(', ')}`, advice] : []),
    ...rows(
      'bind mounts',
      bound.length > 0
        ? [
            `${bound.join(', ')}: services write to the guest's copy, ` +
              "and this machine's is not updated",
            `get the guest's: mycelium cp ${source.name}/SERVICE:PATH DIRECTORY`,
          ]
        : [],
    ),
  ]
}

export const volumeLines: PlainLines<Commands['project.volumes']> = ({ volumes }, _, input) => {
  if (volumes.length === 0) return [`${input.name} has no volumes.`]
  const table = volumes.map(({ name, bytes, users }) => [
    shortVolumeName(name),
    bytes === undefined ? 'unknown' : renderBytes(bytes),
    users.map(({ service, path }) => `${service}:${path}`).join(', ') || 'no service',
  ])
  return renderTable(['VOLUME', 'SIZE', 'USED BY'], table)
}

export function fileLines({ entries, omitted }: Result<'project.files'>): string[] {
  const table = entries.map(({ name, mode, uid, gid, bytes, mtime }) => [
    mode,
    `${uid}:${gid}`,
    mode.startsWith('d') ? '-' : renderBytes(bytes),
    new Date(mtime * 1_000).toISOString().replace('.000', ''),
    name,
  ])
  return [
    ...renderTable(['MODE', 'OWNER', 'SIZE', 'MODIFIED', 'NAME'], table),
    ...(omitted > 0 ? [`and ${omitted} more`] : []),
  ]
}

export const passwordLines = ({ passwords }: Result<'project.passwords'>): readonly string[] =>
  asRaw(Object.entries(passwords).map(envLine).sort())
