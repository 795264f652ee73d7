import { type CommandSpecs, nodeId, nodeLabels, nodeName } from '@mycelium/component'
import * as z from 'zod'

/** The commands that change what the network records about a node. */
export const NAME_COMMANDS = {
  'node.set': {
    summary: 'Change the name or the labels of a node',
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['node', 'name', 'addLabels', 'removeLabels'],
    waitsFor: 'a majority of the voters',
    input: z.lazy(() =>
      z.object({
        node: nodeId,
        name: nodeName.optional(),
        addLabels: nodeLabels.optional(),
        removeLabels: nodeLabels.optional(),
      }),
    ),
    output: z.lazy(() =>
      z.object({
        node: nodeId,
        name: nodeName,
        formerName: nodeName.optional(),
        labels: nodeLabels.optional(),
      }),
    ),
  },
} as const satisfies CommandSpecs
