/** Finds the data that an apply would take away from the services. The guest would keep it. */
import { withGuestName } from '../../core/apply/compose-name.ts'
import { isWithin } from '../../core/apply/file-merge.ts'
import { writablePaths } from '../../core/apply/guest-model.ts'
import type { ProjectSource } from '../../core/model/project-source.ts'
import { leftVolumes, shortVolumeName } from '../../core/apply/volume-changes.ts'
import { mountedVolumes } from './deferred-start.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { readAppliedModel, readNotes } from '../api/notes.ts'

/** A volume, or a path that services can write to. */
export interface LeftData {
  readonly kind: 'volume' | 'directory'
  readonly name: string
}

export async function wouldLeave(api: EngineApi, given: ProjectSource): Promise<LeftData[]> {
  const [applied, notes] = [await readAppliedModel(api), await readNotes(api)]
  const source = withGuestName(given, applied)
  const volumes = leftVolumes(source, await mountedVolumes(api))
  const stillWritable = writablePaths(source.model)
  // A mounted file that was uploaded is configuration, even without `:ro`.
  const uploaded = notes.files.filter(({ marks }) => !marks.includes('folder'))
  const own = [...new Set(applied ? writablePaths(applied.model) : [])]
    .filter((path) => !stillWritable.some((folder) => isWithin(path, folder)))
    .filter((path) => !uploaded.some((file) => file.path === path))
  const ofHost = (notes.hostDirectories ?? [])
    .filter(({ isMounted }) => isMounted)
    .filter((one) => !source.hostDirectories?.some((now) => isWithin(one.guestPath, now.guestPath)))
  return [
    ...volumes.map(({ name }) => ({ kind: 'volume', name: shortVolumeName(name) }) as const),
    ...[...own, ...ofHost.map(({ path }) => path)].map(
      (name) => ({ kind: 'directory', name }) as const,
    ),
  ]
}
