/**
 * Keeps the coverage reports of the short forms in `coverage/`. Reports of several runs add up
 * while the packages do not change, so a run with the coverage gate can be resumed.
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Subject } from '../subjects/subject.ts'
import { root } from '../../test-support/system.ts'
import { stepsOf } from './test-sets.ts'

const DIRECTORY = join(root, 'coverage')

/** The variables with which vitest writes its reports. */
export const COVERAGE_ENV: NodeJS.ProcessEnv = {
  MYCELIUM_WORKER_COVERAGE: join(DIRECTORY, 'workers'),
  MYCELIUM_CHILD_COVERAGE: join(DIRECTORY, 'children'),
}

export class CoverageReports {
  /** This directory has an empty file for each subject that has run to its end. */
  readonly #measured: string

  /** Removes the earlier reports, unless they are of the same product and `keeps` is true. */
  constructor(productHash: string, keeps: boolean) {
    this.#measured = join(DIRECTORY, `measured-${productHash}`)
    if (!keeps || !existsSync(this.#measured)) rmSync(DIRECTORY, { recursive: true, force: true })
    mkdirSync(this.#measured, { recursive: true })
  }

  /** Returns true if the gate needs a run of this subject. Only vitest's tests are measured. */
  lacks(subject: Subject): boolean {
    const usesVitest = stepsOf(subject, 'short').some(({ report }) => report === 'vitest')
    return usesVitest && !existsSync(join(this.#measured, subject.name))
  }

  add(subject: Subject): void {
    mkdirSync(this.#measured, { recursive: true })
    writeFileSync(join(this.#measured, subject.name), '')
  }
}
