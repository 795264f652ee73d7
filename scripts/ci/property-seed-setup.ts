/**
 * Set-up of vitest's workers: in CI properties are tried on the same cases in every run, so that
 * what fails there is the change at hand. Everywhere else each run looks at new ones, and a failure
 * names its seed.
 */
import { configureGlobal, readConfigureGlobal } from 'fast-check'

const SEED = 1

if (process.env['CI'] !== undefined) configureGlobal({ ...readConfigureGlobal(), seed: SEED })
