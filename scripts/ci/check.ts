/** Runs the static checks, for `npm run check`. */
import { STATIC_JOBS } from './jobs.ts'
import { Runner } from './runner.ts'

const runner = new Runner()
await runner.run(STATIC_JOBS)
runner.finish()
