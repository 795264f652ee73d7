import { SharedSecret } from '@mycelium/component/records'
import { PROJECTS_PREFIX } from '../commands.ts'
import type { ProjectRecord } from '../store.ts'

/** The deploy key or the token of the repository that a project follows. */
export const GIT_CREDENTIAL: SharedSecret<Pick<ProjectRecord, 'name' | 'following'>> =
  new SharedSecret({
    records: PROJECTS_PREFIX,
    entriesOf: (record: ProjectRecord) => (hasCredential(record) ? [record] : []),
    within: 'following',
    field: 'keys',
    purposeOf: ({ following }) => `git credential ${following?.id}`,
    nameOf: ({ name }) => name,
    owner: 'the repository of',
    contents: {
      'git-credential': {
        title: 'the deploy key or the token of a repository',
        fix: 'replace it at the git server, and deploy NAME again with the new one',
      },
    },
  })

export function hasCredential({ following }: Pick<ProjectRecord, 'following'>): boolean {
  return Object.keys(following?.keys ?? {}).length > 0
}
