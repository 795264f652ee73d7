/** Describes the commit of a project, and how it follows its repository. */
import type { Finding } from '@mycelium/component'
import { shortCommit } from '../../core/git/address.ts'
import type { ProjectRecord } from '../store.ts'
import { FINDINGS } from './findings.ts'
import type { GitOrigin } from './schemas.ts'

export function originLine({ url, ref, path, commit }: GitOrigin): string {
  const details = [ref !== commit && ref, path].filter(Boolean).join(', ')
  return `${shortCommit(commit)} of ${url}${details && ` (${details})`}`
}

/** Returns what keeps a project from following its repository, if anything does. */
export function followFindings({ name, following }: ProjectRecord): Finding[] {
  const { message: why } = following?.problem ?? {}
  return why === undefined ? [] : [FINDINGS['following-paused']({ project: name, why })]
}
