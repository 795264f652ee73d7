/** Fails unless every subject has passed in both forms with today's sources. */
import { FORMS } from '../subjects/subject.ts'
import { SUBJECTS } from '../subjects/subjects.ts'
import { describeStanding, standingsOf } from './results.ts'
import { Sources } from './subject-hash.ts'

const sources = new Sources()
const all = FORMS.flatMap((form) => standingsOf(SUBJECTS, form, sources))
const missing = all.filter(({ state }) => state !== 'passed')
for (const standing of missing) console.log(describeStanding(standing))
console.log(`${all.length - missing.length} of ${all.length} forms have passed with these sources`)
if (missing.length > 0) {
  // Only a whole run of the short forms measures the coverage.
  console.log('Run `npm run test:all` and `npm run test:long -- --resume` as root.')
  process.exitCode = 1
}
