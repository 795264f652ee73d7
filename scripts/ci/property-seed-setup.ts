/**
 * Setup for vitest's workers. In CI, property tests use a fixed seed, so that a failure is caused
 * by the change under test. Elsewhere each run tries new cases, and a failure prints its seed.
 */
import { configureGlobal, readConfigureGlobal } from 'fast-check'

const SEED = 1

if (process.env['CI'] !== undefined) configureGlobal({ ...readConfigureGlobal(), seed: SEED })
