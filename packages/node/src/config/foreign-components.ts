/** Loads and validates third-party components. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { codeOf, type Component, examine, UsageError } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import * as z from 'zod'

const schema = z.custom<z.ZodType>((value) => value instanceof z.ZodType, 'must be of zod 4')
const objectSchema = z.custom((value) => value instanceof z.ZodObject, 'must be z.object of zod 4')
const callback = z.custom((value) => typeof value === 'function', 'must be a function').optional()
const anObject = z.object({})
const COMMAND = /^[a-z][a-z0-9-]*(?:\.[a-z][a-z0-9-]*)*$/

type OnlyBuiltIn = 'startsFor' | 'headline' | 'isJudge' | 'isSupplier'

/** Validates a component declaration, to catch the usual mistakes of untyped code. */
const DECLARATION = z.strictObject({
  name: z.string(),
  needs: z.array(z.string()).optional(),
  starts: z.enum(['always', 'wanted']).optional(),
  records: z.string().optional(),
  acceptsStale: z.boolean().optional(),
  cli: callback,
  load: callback,
  loadNamespaced: callback,
  loadOffline: callback,
  loadSecret: callback,
  secretRecords: z.array(z.string()).optional(),
  loadPeers: callback,
  isWantedAtStart: callback,
  loadStandalone: callback,
  hooks: z.array(z.object({ name: z.string(), service: z.unknown() })).optional(),
  dev: callback,
  offer: z
    .object({
      name: z.string().regex(/^[a-z]+$/, 'must be one lower-case word'),
      description: z.string(),
      question: z.string(),
      accept: callback.unwrap(),
    })
    .optional(),
  idleMetrics: z.array(anObject).optional(),
  status: z.object({ fields: z.record(z.string(), schema), lines: callback.unwrap() }).optional(),
  words: anObject.optional(),
  support: anObject.optional(),
  settings: z
    .object({
      shape: z.record(
        z.string(),
        schema.refine((one) => one.safeParse(undefined).data !== undefined, 'must have a default'),
      ),
    })
    .optional(),
  commands: z
    .record(
      z.string(),
      z.object({
        summary: z.string(),
        authority: z.enum(['read', 'operate', 'admin']),
        where: z.enum(['daemon', 'offline', 'either']),
        input: objectSchema,
        output: schema,
      }),
    )
    .optional(),
} satisfies Record<Exclude<keyof Component, OnlyBuiltIn>, z.ZodType>)

/**
 * Imports a module's `component` export. The module runs with all privileges of this process.
 *
 * Rejects with `ERR_NODE_USAGE` and a description of the problem.
 *
 * @param specifier - resolved like `require` from the configuration directory
 */
export async function importComponent(specifier: string, configFolder: string): Promise<Component> {
  try {
    return await importFile(fileOf(specifier, configFolder))
  } catch (cause) {
    const [why] = messageOf(cause).split('\n')
    throw new UsageError(`components: ${specifier}: ${why}`, { cause })
  }
}

/** Imports and validates the `component` export of a file. */
export async function importFile(file: string): Promise<Component> {
  const { component } = (await import(pathToFileURL(file).href)) as { component?: Component }
  if (component === undefined) throw new Error('it has no export named component')
  const { complaint } = examine(DECLARATION, component)
  if (complaint !== undefined) throw new Error(complaint)
  checkCommands(component)
  return component
}

function fileOf(specifier: string, folder: string): string {
  try {
    return createRequire(join(folder, 'config.yaml')).resolve(specifier)
  } catch (cause) {
    if (codeOf(cause) === 'MODULE_NOT_FOUND') throw new Error(`not found from ${folder}`, { cause })
    if (codeOf(cause) !== 'ERR_PACKAGE_PATH_NOT_EXPORTED') throw cause
    throw new Error('its package has no "default" export condition: give the path of the file', {
      cause,
    })
  }
}

function checkCommands({ name, commands = {} }: Component): void {
  for (const [command, { input, output }] of Object.entries(commands)) {
    // The CLI loads third-party components only if the first word is not a built-in command.
    if (command.split('.')[0] !== name || !COMMAND.test(command)) {
      throw new Error(`its command ${command} must have the form ${name}.do-this, in lower case`)
    }
    // These throw for schemas that JSON cannot represent and OpenAPI cannot describe.
    input.toJSONSchema({ io: 'input' })
    output.toJSONSchema()
  }
}
