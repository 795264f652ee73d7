/** Setup for vitest's workers in CI: after each test file, it writes the lines that have run. */
import { afterAll } from 'vitest'
import { writeReport } from './worker-coverage.ts'

afterAll(writeReport)
