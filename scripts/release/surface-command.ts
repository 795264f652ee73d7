/** Lists the public surface of the command `mycelium` and its daemon. */
import { once } from 'node:events'
import { globSync, readFileSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { BUILT_IN } from '../../packages/node/src/composition.ts'
import { exitCodeOf } from '../../packages/component/src/host/failures.ts'
import { createProgram } from '../../packages/node/src/cli/program.ts'
import { must, Place } from '../../packages/node/test/commands-kit.ts'
import { MUST_BE_GIVEN, sortLines, type SurfaceLine } from './surface.ts'
import { root } from '../../test-support/system.ts'

type Command = ReturnType<typeof createProgram>

const RELEASED_LINES = globSync('released/*/surface/node.txt', { cwd: root }).flatMap((file) =>
  readFileSync(join(root, file), 'utf8').split('\n'),
)

/** The values that the help lists for an option, and the released ones that still parse. */
function choicesOf(name: string, option: Command['options'][number]): readonly string[] {
  if (option.argChoices === undefined) return []
  const prefix = `${name} may be `
  const released = RELEASED_LINES.filter((line) => line.startsWith(prefix))
  const parses = (value: string): boolean => {
    try {
      option.parseArg?.(value, undefined)
      return true
    } catch {
      return false
    }
  }
  return [...option.argChoices, ...released.map((line) => line.slice(prefix.length))].filter(parses)
}

/** Yields the lines of a command and its subcommands. Help texts are not part of the surface. */
function* linesOfCommand(path: string, command: Command): Iterable<SurfaceLine> {
  yield { text: path }
  if ('resultSchema' in command) yield { text: `-o json: ${String(command.resultSchema)}` }
  const help = command.createHelp()
  const needed = (name: string): SurfaceLine => ({
    text: `${name}${MUST_BE_GIVEN}`,
    neededIn: path,
  })
  for (const [at, argument] of command.registeredArguments.entries()) {
    const name = `${path}: argument ${at + 1}${argument.variadic ? ' and on' : ''}`
    yield { text: name }
    if (argument.required) yield needed(name)
    for (const choice of argument.argChoices ?? []) yield { text: `${name} may be ${choice}` }
  }
  for (const option of help.visibleOptions(command)) {
    const value = option.required ? ' VALUE' : option.optional ? ' [VALUE]' : ''
    for (const flag of [option.short, option.long]) {
      if (flag === undefined || flag === '--help' || flag === '-h') continue
      const name = `${path} ${flag}`
      yield { text: `${name}${value}` }
      // The new flag of a renamed option is no new demand: the former flag, in `short`, meets it.
      const isNewName = flag === option.long && option.short?.startsWith('--') === true
      if (option.mandatory && !isNewName) yield needed(name)
      for (const choice of choicesOf(name, option)) yield { text: `${name} may be ${choice}` }
      if (option.defaultValue === undefined) continue
      yield { text: `${name} is by default ${JSON.stringify(option.defaultValue)}` }
    }
  }
  for (const inner of help.visibleCommands(command)) {
    if (inner.name() === 'help') continue
    for (const name of [inner.name(), ...inner.aliases()]) {
      yield* linesOfCommand(`${path} ${name}`, inner)
    }
  }
}

/** The subset of JSON Schema that our documents use. */
interface Schema {
  readonly $ref?: string
  readonly type?: string
  readonly const?: unknown
  readonly enum?: readonly unknown[]
  readonly anyOf?: readonly Schema[]
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly default?: unknown
}

/** The schema keywords that restrict an input value. */
const BOUNDS = ['minimum', 'maximum', 'minLength', 'maxLength', 'maxItems', 'pattern'] as const

/**
 * Yields the lines of the value at the path `place`, and of its members. `isGiven` is true for
 * input and false for output.
 */
function* linesOfSchema(place: string, schema: Schema, isGiven: boolean): Iterable<SurfaceLine> {
  const { $ref, type, enum: choices, anyOf = [], items, properties = {}, required = [] } = schema
  if ($ref !== undefined || type !== undefined) yield { text: `${place}: ${$ref ?? type}` }
  for (const choice of choices ?? ('const' in schema ? [schema.const] : [])) {
    yield { text: `${place} may be ${JSON.stringify(choice)}` }
  }
  if (isGiven) {
    for (const bound of BOUNDS) {
      const value = (schema as Readonly<Record<string, unknown>>)[bound]
      if (value === undefined) continue
      yield { text: `${place} has ${bound} ${String(value)}`, neededIn: place }
    }
    if (schema.default !== undefined) {
      yield { text: `${place} is by default ${JSON.stringify(schema.default)}` }
    }
  }
  if (items) yield* linesOfSchema(`${place}[]`, items, isGiven)
  for (const [at, one] of anyOf.entries()) yield* linesOfSchema(`${place}(${at + 1})`, one, isGiven)
  for (const [name, of] of Object.entries(properties)) {
    const inner = `${place}.${name}`
    const isNeeded = required.includes(name)
    if (isGiven && isNeeded) yield { text: `${inner}${MUST_BE_GIVEN}`, neededIn: place }
    if (!isGiven && isNeeded) yield { text: `${inner} is always there` }
    yield* linesOfSchema(inner, of, isGiven)
  }
}

interface Content {
  readonly content?: Readonly<Record<string, { readonly schema: Schema }>>
}
interface OpenApi {
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> }
  readonly paths: Readonly<
    Record<
      string,
      Readonly<
        Record<
          string,
          {
            readonly requestBody?: Content
            readonly responses: Readonly<Record<string, Content>>
          }
        >
      >
    >
  >
}

function* linesOfApi({ paths, components }: OpenApi): Iterable<SurfaceLine> {
  for (const [name, schema] of Object.entries(components.schemas)) {
    yield* linesOfSchema(`#/components/schemas/${name}`, schema, false)
  }
  for (const [path, methods] of Object.entries(paths)) {
    for (const [method, { requestBody, responses }] of Object.entries(methods)) {
      const route = `${method.toUpperCase()} ${path}`
      yield { text: route }
      for (const { schema } of Object.values(requestBody?.content ?? {})) {
        yield* linesOfSchema(`${route} takes`, schema, true)
      }
      for (const [status, { content = {} }] of Object.entries(responses)) {
        for (const [type, { schema }] of Object.entries(content)) {
          yield* linesOfSchema(`${route} ${status} ${type}`, schema, false)
        }
      }
    }
  }
}

/** Starts a daemon, and reads its OpenAPI document and metrics as a client would. */
async function linesOfDaemon(): Promise<readonly SurfaceLine[]> {
  await using place = new Place()
  await must('init', '--name', 'surface', '--data-dir', place.path('node'))
  await using daemon = await place.start('node')
  const get = async (path: string): Promise<string> => {
    const [answer] = await once(request({ socketPath: daemon.socket, path }).end(), 'response')
    return await text(answer as NodeJS.ReadableStream)
  }
  const metrics = (await get('/metrics')).matchAll(/^# TYPE (.*)$/gm)
  return [
    { text: 'GET /openapi.json' },
    ...linesOfApi(JSON.parse(await get('/openapi.json')) as OpenApi),
    ...[...metrics].map(([, metric]) => ({ text: `metric ${metric}` })),
  ]
}

/** Yields the names that programs match: error codes, and the schema names of `-o json`. */
function* linesOfNames(): Iterable<SurfaceLine> {
  const sources = globSync('{packages,components}/*/src/**/*.ts', { cwd: root })
    .map((file) => readFileSync(join(root, file), 'utf8'))
    .join('\n')
  const declared = /(?:\bcode(?:: string)? =|\bkind = \{[^}]*\bcode:) '(ERR_\w+)'/g
  const codes = [...sources.matchAll(declared)].map(([, code]) => code)
  const told = BUILT_IN.words.flatMap(({ exitCodes = {} }) => Object.keys(exitCodes))
  for (const code of new Set([...codes, ...told])) {
    yield {
      text: `${code} ends with ${exitCodeOf(Object.assign(new Error(), { code }), BUILT_IN)}`,
    }
  }
  for (const [name] of sources.matchAll(/\bmycelium\.[\w.-]+\/\d+\b/g)) {
    yield { text: `-o json: ${name}` }
  }
}

export async function surfaceOfCommand(): Promise<readonly SurfaceLine[]> {
  const manifest = JSON.parse(readFileSync(join(root, 'packages/node/package.json'), 'utf8')) as {
    readonly name: string
    readonly engines: { readonly node: string }
    readonly bin: object
  }
  const streams = { stdout: { write: () => {} }, stderr: { write: () => {} } }
  const program = createProgram(streams, () => () => Promise.resolve())
  const settings = Object.entries(BUILT_IN.shape).map(
    ([key, one]) => [key, one.toJSONSchema({ io: 'input' }) as Schema] as const,
  )
  const config = { type: 'object', properties: Object.fromEntries(settings) }
  return sortLines([
    { text: `package ${manifest.name}` },
    { text: `engines node ${manifest.engines.node}` },
    ...Object.keys(manifest.bin).map((bin) => ({ text: `bin ${bin}` })),
    ...linesOfCommand('mycelium', program),
    ...linesOfSchema('config', config, true),
    ...linesOfNames(),
    ...(await linesOfDaemon()),
  ])
}
