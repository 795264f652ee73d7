/** Builds the declarations, and reads the whole surface of this checkout. */
import { execFileSync } from 'node:child_process'
import { surfaceOfCommand } from './surface-command.ts'
import { surfaceOfLibraries } from './surface-libraries.ts'
import type { Surface } from './surface.ts'
import { root } from '../../test-support/system.ts'

export async function surfaceOfCheckout(): Promise<Surface> {
  execFileSync('tsc', ['-b'], { cwd: root, stdio: ['ignore', 2, 2] })
  return new Map([...surfaceOfLibraries(), ['node', await surfaceOfCommand()]])
}
