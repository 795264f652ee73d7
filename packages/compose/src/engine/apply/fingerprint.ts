/** Lets a caller find out how far a change got, also one that failed or was interrupted. */
import { listContainers } from '../resources/containers.ts'
import { digest } from '../api/digest.ts'
import type { EngineApi } from '../api/engine-api.ts'
import { readNotes } from '../api/notes.ts'
import { versionsOf } from './versions.ts'

/** Digests of a project's state in its guest, which are only good for comparing. */
export interface ProjectFingerprint {
  /** It changes when a container of a service is created or removed, but not when one restarts. */
  readonly containers: string
  /**
   * The present version, which equals the `revertTarget` after the next change. It is absent while
   * a change is unfinished, and if the guest keeps no versions.
   */
  readonly version?: string
  /** It changes with the version to which a revert would return. */
  readonly revertTarget: string
  /** How that version relates to the present one. It is absent if there is none. */
  readonly revertsTo?: 'older' | 'newer'
}

export async function fingerprintOf(api: EngineApi): Promise<ProjectFingerprint> {
  const versions = versionsOf(await readNotes(api))
  const target = versions?.unfinished === 'change' ? versions.current : versions?.previous
  const isNewer = versions?.unfinished !== 'change' && versions?.isPreviousNewer
  return {
    containers: digest((await listContainers(api)).map(({ Id }) => Id)),
    ...(versions && !versions.unfinished && { version: digest([versions.current]) }),
    revertTarget: digest([target]),
    ...(target && { revertsTo: isNewer ? 'newer' : 'older' }),
  }
}
