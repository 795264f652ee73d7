import { SharedSecret } from '@mycelium/component/records'
import { PROJECTS_PREFIX } from './commands.ts'
import type { ProjectRecord } from './store.ts'

/** The private key of the CA that a project's engine trusts. */
export const PROJECT_KEY: SharedSecret<ProjectRecord> = new SharedSecret({
  records: PROJECTS_PREFIX,
  field: 'keys',
  purposeOf: ({ id }) => `authority of project ${id}`,
  nameOf: ({ name }) => name,
  owner: 'the project',
  contents: {
    'project-key': {
      title: 'the key, and perhaps the data, of a project',
      fix:
        'change the passwords in NAME. The key cannot be replaced, but you can keep it, because ' +
        'a revoked machine cannot use it',
    },
  },
})
