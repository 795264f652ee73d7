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
      fix: 'change the passwords in NAME, and accept the key, which works only from a full node',
    },
  },
})
