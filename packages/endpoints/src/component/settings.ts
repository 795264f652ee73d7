import { type Settings, textList } from '@mycelium/component'
import * as z from 'zod'
import { parseService } from './service-target.ts'

const SERVICE_RULE = 'must be like web=127.0.0.1:8080 or web=unix:/run/web.sock'

const shape = {
  /**
   * The local services offered to other nodes, as `NAME=HOST:PORT` or `NAME=unix:/PATH`. Each name
   * may appear only once. See docs/how-to/services.md.
   */
  services: textList(
    z
      .string()
      .max(400)
      .refine((text) => parseService(text) !== undefined, SERVICE_RULE),
    64,
  )
    .superRefine((texts, context) => {
      const names = texts.map((text) => parseService(text)?.service)
      const twice = names.find((name, index) => names.indexOf(name) !== index)
      if (twice !== undefined) context.addIssue(`names ${twice} twice`)
    })
    .default([]),
}

export const ENDPOINTS_SETTINGS: Settings<typeof shape> = {
  shape,
  sharing: {
    services: { localBecause: "it opens a machine's own ports and sockets to the network" },
  },
  // The path of a service may hold semicolons and spaces.
  separators: { services: /,|[;\s](?=\s?["']?[\w.-]+=)/ },
  pathsIn: ({ services }) => {
    const targets = services.map((text) => parseService(text)?.target)
    return targets.flatMap((target) => (target && 'path' in target ? [target.path] : []))
  },
}
