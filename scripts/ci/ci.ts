/**
 * Runs CI: the static checks, the subjects that always run, and as many other short forms as
 * schedule.ts has time for. It reads the recorded results, and never writes them.
 */
import { SUBJECTS } from '../subjects/subjects.ts'
import { plannedJob, STATIC_JOBS } from './jobs.ts'
import { standingsOf } from './results.ts'
import { Runner } from './runner.ts'
import { planCi } from './schedule.ts'
import { Sources } from './subject-hash.ts'

const plan = planCi(standingsOf(SUBJECTS, 'short', new Sources()))
const runner = new Runner({ isInstallationRequired: true })
await runner.run([...STATIC_JOBS, ...plan.map(plannedJob)])
runner.finish()
