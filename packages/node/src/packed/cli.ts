/** Replaces ../cli.ts in the built `bin.js`, and loads it from the pack file. */
import type * as Cli from '../cli.ts'
import { openProgram } from './program.ts'

export const run: typeof Cli.run = (openProgram(import.meta.url)('./cli.js') as typeof Cli).run
