import { UsageError } from '@mycelium/component'
import { type CommandAction, readBounded } from '@mycelium/component/cli'
import { decodeText } from '@mycelium/component/core'
import { projectNameOf } from '../../../core/model/project-name.ts'
import { TEXT_BYTES_MAX } from '../../../read/stage.ts'
import { warningLine } from '../deploy/lines.ts'
import { planAndDeploy } from '../deploy/project.ts'
import { imageIn, isArchiveName } from './archive.ts'
import { composeFileOf, type RunOptions } from './service.ts'

/** Our own options. After the image, they would go to the container and not affect the project. */
const OURS = /^--(?:plan|survive|guest-memory)(?:=|$)/

/** Runs `mycelium run`, and returns the exit code. */
export const runImage: CommandAction<RunOptions> = async (options, context, args) => {
  const [given = '', ...command] = args
  const warn = (line: string): void => context.note(warningLine(line))
  const [first = ''] = command
  const misplaced = first.startsWith('-') && command.find((word) => OURS.test(word))
  if (misplaced) throw new UsageError(`${misplaced} must come before the image`)
  if (/^(?:-[pevmo]|--name|--data-dir)$/.test(first))
    warn(`${first} comes after the image, so it is passed to the container`)
  if (options.rm) warn('--rm: a project stays until mycelium rm PROJECT removes it')
  if (options['interactive'] && !options['detach'])
    warn('it runs in the background: mycelium exec PROJECT SERVICE sh gives a terminal')
  const isArchive = isArchiveName(given) || /^\.{0,2}\//.test(given)
  const image = isArchive ? await imageIn(given, context) : given
  const origin = image.startsWith('sha256:') ? given : image
  const name = projectNameOf(
    options.name ?? origin.replaceAll(/^.*\/|(?:[:@]|\.tar|\.tgz).*$/g, ''),
  )
  const text = composeFileOf(
    { name, image, command, environment: await environmentOf(options, warn) },
    options,
  )
  const reading = { path: '.', inline: { text, file: '' }, envFiles: [], mayGuessPorts: false }
  const guest = { memory: options.guestMemory, cpus: options.cpus && Math.ceil(options.cpus) }
  const archive = [...(options.archive ?? []), ...(isArchive ? [given] : [])]
  const consent = options.replace ? 'given' : 'if-new'
  // Without --replace, an existing project is never changed.
  const order = { reading, consent, isConfirmed: true, memoryFlag: '--guest-memory' } as const
  return await planAndDeploy(order, { ...options, ...guest, name, archive }, context)
}

/** Reads `--env` and `--env-file` as `docker run` does: without quoting or interpolation. */
async function environmentOf(
  { env = [], envFile = [] }: RunOptions,
  warn: (line: string) => void,
): Promise<Record<string, string>> {
  const values = new Map<string, string>()
  const add = (entry: string, where: string): void => {
    const [name = '', value = process.env[name]] = entry.split(/=(.*)/s)
    if (!/^\S+$/.test(name)) throw new UsageError(`${where}: must be NAME=VALUE, or NAME`)
    if (entry.includes('\ufffd')) throw new UsageError(`${where}: this is not UTF-8`)
    if (value === undefined)
      warn(`${where}: a variable without a value is ignored, since your shell does not set it`)
    else values.set(name, value)
  }
  for (const file of envFile) {
    const text = decodeText(
      await readBounded({ file, what: 'variables', bytesMax: TEXT_BYTES_MAX }),
    )
    for (const [index, line] of text.split('\n').entries()) {
      if (/^\s*(?:#|$)/.test(line)) continue
      add(line.trimStart(), `${file}:${index + 1}`)
      if (/^[^=]*=(["']).*\1$/.test(line))
        warn(`${file}:${index + 1}: the quotes are part of the value, as with docker run`)
    }
  }
  for (const entry of env) add(entry, '-e')
  return Object.fromEntries(values)
}
