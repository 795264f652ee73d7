/** A project in the checkout of a repository. No path outside the checkout is looked up. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { advise } from '@mycelium/interface/errors'
import { isWithin } from '../core/apply/file-merge.ts'
import { ProjectRefusedError } from '../errors.ts'
import type { StageInit } from './pasted.ts'
import { type ReadProject, readProject } from './read-project.ts'

/** The name of the env file that comes with a deploy, and not from the repository. */
export const GIVEN_ENV = 'mycelium-given.env'

/**
 * Like {@link readProject}, but `path` begins at the root of the checkout. The result is the same
 * on every node.
 */
export async function readCheckout(
  init: StageInit & Required<Pick<StageInit, 'checkout'>>,
): Promise<ReadProject> {
  const { root } = init.checkout
  const path = join(root, init.path).replace(/\/$/, '')
  if (!isWithin(path, root) || !existsSync(path)) {
    const said = advise('is not in the repository', 'give a directory or a file of it by --path')
    throw new ProjectRefusedError([{ file: init.path, severity: 'refusal', ...said }])
  }
  const staged: StageInit = { ...init, path }
  return await readProject(staged)
}
