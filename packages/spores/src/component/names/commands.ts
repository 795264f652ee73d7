import { type CommandSpecs, nodeId, nodeName } from '@mycelium/component'
import * as z from 'zod'

/** The commands that change what the network records about a node. */
export const NAME_COMMANDS = {
  'node.set': {
    summary: 'Change the name of a node',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['node', 'name'],
    waitsFor: 'a majority of the voters',
    input: z.lazy(() => z.object({ node: nodeId, name: nodeName })),
    output: z.lazy(() =>
      z.object({ node: nodeId, name: nodeName, formerName: nodeName.optional() }),
    ),
  },
} as const satisfies CommandSpecs
