import { nodeName, type Settings } from '@mycelium/component'
import * as z from 'zod'

const shape = {
  /**
   * The name that this node asks for while it has none. If empty, it is made from the host name.
   * See docs/how-to/node-names.md.
   */
  nodeName: z
    .string('must be text')
    .superRefine((text, context) => {
      const [issue] = text === '' ? [] : (nodeName.safeParse(text).error?.issues ?? [])
      if (issue) context.addIssue(issue.message)
    })
    .default(''),
}

export const NAME_SETTINGS: Settings<typeof shape> = {
  shape,
  sharing: { nodeName: { localBecause: 'it is only the first name, which node set changes' } },
  flags: { nodeName: ['--node-name <name>', "this node's first name, instead of the host name"] },
}
