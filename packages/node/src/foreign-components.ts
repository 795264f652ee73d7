import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Component, examine, UsageError } from '@mycelium/component'
import * as z from 'zod'

const schema = z.custom<z.ZodType>((value) => value instanceof z.ZodType, 'must be of zod 4')
const objectSchema = z.custom((value) => value instanceof z.ZodObject, 'must be z.object of zod 4')
const callback = z.custom((value) => typeof value === 'function', 'must be a function').optional()

/** What a program without types gets wrong first. */
const DECLARATION = z.object({
  name: z.string(),
  needs: z.array(z.string()).optional(),
  starts: z.enum(['always', 'wanted']).optional(),
  records: z.string().optional(),
  cli: callback,
  load: callback,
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
      z.string().regex(/^[a-z][a-z0-9-]*(?:\.[a-z][a-z0-9-]*)*$/),
      z.object({
        summary: z.string(),
        authority: z.enum(['read', 'operate', 'admin']),
        where: z.enum(['daemon', 'offline', 'either']),
        input: objectSchema,
        output: schema,
      }),
    )
    .optional(),
})

/**
 * Imports what a module exports as `component`. It runs with all rights of this process.
 *
 * Rejects `ERR_NODE_USAGE` with what is wrong with it.
 *
 * @param specifier - as `require` takes it in the folder of the configuration
 */
export async function importComponent(specifier: string, configFolder: string): Promise<Component> {
  try {
    const file = createRequire(join(configFolder, 'config.yaml')).resolve(specifier)
    const { component } = (await import(pathToFileURL(file).href)) as { component?: Component }
    if (component === undefined) throw new Error('it exports nothing with the name component')
    const { complaint } = examine(DECLARATION, component)
    if (complaint !== undefined) throw new Error(complaint)
    const { name, commands = {} } = component
    // A command line looks for components of others only if its first word is none of ours.
    const stray = Object.keys(commands).find((command) => command.split('.')[0] !== name)
    if (stray !== undefined) throw new Error(`its command ${stray} must begin with ${name}.`)
    return component
  } catch (cause) {
    const [why] = (cause instanceof Error ? cause.message : String(cause)).split('\n')
    throw new UsageError(`components: ${specifier}: ${why}`, { cause })
  }
}
