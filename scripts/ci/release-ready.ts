/** Fails if a form or the coverage gate lacks a pass that counts, or if a changeset is left. */
import { globSync } from 'node:fs'
import { FORMS } from '../subjects/subject.ts'
import { SUBJECTS } from '../subjects/subjects.ts'
import { root } from '../../test-support/system.ts'
import { commitsSinceFreeze } from './commits.ts'
import { coverageStanding, describeStanding, standingsOf } from './results.ts'
import { Sources } from './subject-hash.ts'

const sources = new Sources()
const forms = FORMS.flatMap((form) => standingsOf(SUBJECTS, form, sources))
const all = [...forms, coverageStanding(sources)]
const missing = all.filter(({ state }) => state !== 'passed')
for (const standing of missing) console.log(describeStanding(standing))
console.log(`${all.length - missing.length} of ${all.length} results are passes that count`)
if (missing.length > 0) {
  if (commitsSinceFreeze().length === 0) {
    console.log('e2e/frozen-commit names no commit of this history, so every change counts.')
  }
  console.log('Run `npm run test:long -- --resume` and `npm run test:all -- --resume` as root.')
  process.exitCode = 1
}

const changesets = globSync('.changeset/!(README).md', { cwd: root })
if (changesets.length > 0) {
  console.log(`The changelogs do not have these changes yet: ${changesets.sort().join(', ')}`)
  process.exitCode = 1
}
