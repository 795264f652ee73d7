/** The action of `mycelium task map`. */
import { mkdir, readdir, realpath, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { EXIT_FAILED, EXIT_OK, UsageError } from '@mycelium/component'
import { type CommandAction, readBounded } from '@mycelium/component/cli'
import { messageOf } from '@mycelium/interface/errors'
import { BLOB_BYTES_MAX } from '../constants.ts'
import {
  complaintsOf,
  FILES_SUFFIX,
  liarLineOf,
  submit,
  type Submission,
  type TaskOptions,
  writeFiles,
} from './cli-submit.ts'

const PROGRESS_INTERVAL_MS = 1_000

interface MapOptions extends TaskOptions {
  readonly inputs: string
  readonly results: string
}

/** Runs a module for each input that has no result yet, so a repeated command continues. */
export const mapFiles: CommandAction<MapOptions> = async (
  options,
  context,
  [file = '', ...args],
) => {
  const module = await readBounded({ file, what: 'the module', bytesMax: BLOB_BYTES_MAX })
  const { names, skippedCount } = await listInputs(options)
  const failed: { name: string; why: string }[] = []
  const liars = new Set<string>()
  let [doneCount, shownAt] = [0, -Infinity]
  const receive: Submission['receive'] = async (mapped, outputs) => {
    const name = names[mapped.index] ?? ''
    const complaints = 'error' in mapped ? [mapped.error.message] : complaintsOf(mapped)
    for (const line of complaints) context.note(`${name}: ${line}`)
    if ('error' in mapped || mapped.exitCode !== 0)
      failed.push({ name, why: complaints.join('\n') })
    else {
      await writeFiles(join(options.results, name), mapped, outputs)
      await writeWhole(options.results, name, outputs[0])
      for (const node of mapped.verified?.liars ?? []) liars.add(node)
    }
    if (++doneCount === names.length || performance.now() < shownAt + PROGRESS_INTERVAL_MS) return
    shownAt = performance.now()
    context.progress(`${doneCount} of ${names.length} inputs done, ${failed.length} failed`)
  }
  async function* inputs(): AsyncGenerator<Buffer> {
    const limit = { what: 'an input', bytesMax: BLOB_BYTES_MAX }
    for (const name of names)
      yield await readBounded({ ...limit, file: `${options.inputs}/${name}` })
  }
  const { signal } = context
  if (names.length > 0) await submit(options, { module, args, inputs: inputs(), receive, signal })
  for (const node of liars) context.note(liarLineOf(node))
  const resultCount = doneCount - failed.length
  context.result('mycelium.task.map/1', { resultCount, skippedCount, failed }, () => [
    `New results in ${options.results}: ${resultCount}. ` +
      `Already there: ${skippedCount}. Failed: ${failed.length}.`,
  ])
  return failed.length > 0 ? EXIT_FAILED : EXIT_OK
}

/** Lists the files without a result, and refuses at once what would fail later. */
async function listInputs({ inputs, results }: MapOptions) {
  try {
    const all = new Set<string>()
    for (const name of (await readdir(inputs)).sort()) {
      const found = await stat(join(inputs, name))
      if (!found.isFile()) continue
      if (found.size > BLOB_BYTES_MAX) throw new Error(`${name} has over ${BLOB_BYTES_MAX} bytes`)
      all.add(name)
    }
    const clash = [...all].find((name) => all.has(name + FILES_SUFFIX))
    if (clash)
      throw new Error(`the name ${clash}${FILES_SUFFIX} is needed for the files of ${clash}`)
    await mkdir(results, { recursive: true, mode: 0o700 })
    if ((await realpath(inputs)) === (await realpath(results))) throw new Error('they are the same')
    const done = new Set(await readdir(results))
    const names = [...all].filter((name) => !done.has(name))
    return { names, skippedCount: all.size - names.length }
  } catch (cause) {
    throw new UsageError(`--inputs ${inputs} --results ${results}: ${messageOf(cause)}`, { cause })
  }
}

/** Writes a result under its name only when it is complete, since that marks its input as done. */
async function writeWhole(folder: string, name: string, bytes: Buffer | undefined): Promise<void> {
  const partial = join(folder, `.mycelium-${process.pid}.part`)
  try {
    await writeFile(partial, bytes ?? '', { mode: 0o600, flush: true })
    await rename(partial, join(folder, name))
  } catch (error) {
    await rm(partial, { force: true })
    throw error
  }
}
