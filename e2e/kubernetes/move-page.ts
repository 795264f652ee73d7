/** Reads what docs/how-to/move-to-kubernetes.md tells its reader to write and to type. */
import { readFileSync } from 'node:fs'

export interface MovePage {
  /** The blocks that begin with a file's name in a comment, by that name. */
  readonly files: ReadonlyMap<string, string>
  /** The other blocks, which have commands, by the heading above them. */
  readonly steps: ReadonlyMap<string, readonly string[]>
}

export function readMovePage(): MovePage {
  const url = new URL('../../docs/how-to/move-to-kubernetes.md', import.meta.url)
  const files = new Map<string, string>()
  const steps = new Map<string, string[]>()
  for (const section of readFileSync(url, 'utf8').split(/^##+ /m)) {
    const [heading = ''] = section.split('\n')
    for (const [, name, text = ''] of section.matchAll(/^```\w+\n(?:# (\S+)\n)?(.*?)^```$/gms)) {
      if (name === undefined) steps.set(heading, [...(steps.get(heading) ?? []), text])
      else files.set(name, text)
    }
  }
  return { files, steps }
}
