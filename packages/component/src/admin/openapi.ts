import * as z from 'zod'
import type { CommandSpec } from '../commands/command-spec.ts'
import { nodeId } from '../commands/command-values.ts'
import { NODE_COMMANDS } from '../commands/node-commands.ts'
import { METRICS_TYPE } from '../host/metrics.ts'
import type { Composition } from './composition.ts'
import { COMPONENT_PATH } from './routes.ts'

/** Generates the OpenAPI 3.1 document of the admin interface, with one operation per command. */
export function openApiDocument(version: string, { commands, components }: Composition): object {
  const paths: Record<string, object> = {}
  const fields = components.flatMap(({ status }) => Object.entries(status?.fields ?? {}))
  const status = NODE_COMMANDS.status.output.extend(Object.fromEntries(fields))
  for (const [name, { spec }] of commands) {
    const output = name === 'status' ? status : spec.output
    // OpenAPI 3.1 does not support the CONNECT method.
    const method = spec.isStreamed ? 'x-connect' : 'post'
    paths[`/v1/commands/${name}`] = { [method]: operationOf(name, { ...spec, output }) }
  }
  const text = { content: { 'text/plain': { schema: { type: 'string' } } } }
  const probe = (summary: string): object => ({
    get: {
      summary,
      responses: {
        200: { description: 'The check passed', ...text },
        503: { description: 'The check failed', ...text },
      },
    },
  })
  return {
    openapi: '3.1.0',
    info: {
      title: 'mycelium admin interface',
      version,
      description: 'Access to this socket is equivalent to root access on this node.',
    },
    paths: {
      ...paths,
      [`${COMPONENT_PATH}{name}`]: COMPONENT_ROUTE,
      '/livez': probe('Check that the daemon is alive'),
      '/readyz': probe('Check that the node is ready; ?verbose lists each check'),
      '/metrics': {
        get: {
          summary: 'Get metrics in OpenMetrics format',
          responses: {
            200: {
              description: 'All metrics',
              content: { [METRICS_TYPE]: { schema: { type: 'string' } } },
            },
          },
        },
      },
    },
    components: { schemas: { Error: ERROR_SCHEMA } },
  }
}

const COMPONENT_ROUTE = {
  get: {
    summary: "Describe the commands of one of the network's components, without loading it",
    parameters: [{ name: 'name', in: 'path', required: true, schema: { type: 'string' } }],
    responses: {
      200: { description: 'Its commands, each with the JSON Schema of its input' },
      404: { description: 'The network has no such component' },
    },
  },
}

const ERROR_SCHEMA = {
  type: 'object',
  required: ['error'],
  properties: {
    error: {
      type: 'object',
      required: ['code', 'message'],
      properties: {
        code: { type: 'string' },
        message: { type: 'string' },
        remedy: { type: 'string' },
        causes: { type: 'array', items: { type: 'string' } },
      },
    },
  },
}

/** Notes on each node id of an input that a name is accepted too. */
function describeNodeId({
  zodSchema,
  jsonSchema,
}: {
  readonly zodSchema: unknown
  readonly jsonSchema: { description?: string }
}): void {
  if (zodSchema !== nodeId) return
  jsonSchema.description = "A node id, which matches the pattern. The node's name is accepted too."
}

function operationOf(name: string, { summary, authority, input, output }: CommandSpec): object {
  const json = (schema: object): object => ({ content: { 'application/json': { schema } } })
  const error = json({ $ref: '#/components/schemas/Error' })
  return {
    operationId: name,
    summary,
    tags: [authority],
    requestBody: {
      required: true,
      ...json(z.toJSONSchema(input, { io: 'input', override: describeNodeId })),
    },
    responses: {
      200: { description: 'The command succeeded', ...json(z.toJSONSchema(output)) },
      400: { description: 'The request is invalid', ...error },
      409: { description: 'The resource is held or was changed by someone else', ...error },
      500: { description: 'The command failed', ...error },
      503: { description: 'The node is not ready, or a peer is unreachable', ...error },
    },
  }
}
