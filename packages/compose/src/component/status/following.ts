/** Describes the commit of a project, and how it follows its repository. */
import type { Finding } from '@mycelium/component'
import { publicKeyOf } from '@mycelium/identity'
import { advise, type Advised } from '@mycelium/interface/errors'
import { shortCommit, withoutUser } from '../../core/git/address.ts'
import type { Context } from '../context.ts'
import type { ProjectRecord } from '../store.ts'
import { FINDINGS } from '../findings.ts'
import { lackingPrograms } from './git-programs.ts'
import type { GitOrigin } from '../schemas/git.ts'

/** The remedy when a following has ended for good. */
export const FOLLOW_AGAIN = 'deploy the project with --follow again'

export function originLine({ url, ref, path, commit }: GitOrigin): string {
  const details = [ref !== commit && ref, path].filter(Boolean).join(', ')
  return `${shortCommit(commit)} of ${withoutUser(url)}${details && ` (${details})`}`
}

/** Returns what keeps a project from following its repository, or may do so. */
export function followFindings(context: Context, record: ProjectRecord): Finding[] {
  const { name: project, following } = record
  if (following === undefined) return []
  const why = pauseOf(context, record)
  if (why !== undefined) return [FINDINGS['following-paused']({ project, why })]
  return lackingPrograms(context, following.repository.url).map((lack) =>
    FINDINGS['git-missing']({ project, ...lack }),
  )
}

/** Returns why a project gets no new commits from the repository that it follows. */
export function pauseOf(context: Context, record: ProjectRecord): Advised | undefined {
  const compromise = compromiseOf(context, record)
  return compromise ? advise(compromise, FOLLOW_AGAIN) : record.following?.problem
}

/** Says so if `--follow` was set on a node whose thief may have chosen the repository. */
export function compromiseOf(
  { membership }: Context,
  { following }: ProjectRecord,
): string | undefined {
  const node = following?.setOn
  if (node === undefined || !membership.state?.isNodeCompromised?.(publicKeyOf(node)))
    return undefined
  return `--follow was set on ${node}, which is revoked as compromised`
}
