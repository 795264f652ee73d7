/** The copy of the names and labels on this node's disk, which serves without a quorum. */
import { join } from 'node:path'
import { nodeId, nodeLabels, nodeName, readStateFile, writeStateFile } from '@mycelium/component'
import type { NodeLabels, NodeNames } from '@mycelium/component/core'
import * as z from 'zod'

const file = z.object({
  network: z.string(),
  names: z.array(z.tuple([nodeId, nodeName])),
  labels: z.array(z.tuple([nodeId, nodeLabels])).default([]),
})

export interface CachedNamesInit {
  readonly folder: string
  readonly network: string
}

export class CachedNames {
  readonly #init: CachedNamesInit
  readonly #path: string
  #text = ''
  /** The names in the file. */
  names: NodeNames = new Map()
  labels: NodeLabels = new Map()

  constructor(init: CachedNamesInit) {
    this.#init = init
    this.#path = join(init.folder, 'names.json')
  }

  /** Reads the file. One that is missing, damaged or of another network counts as empty. */
  async open(): Promise<void> {
    try {
      const text = new TextDecoder().decode(await readStateFile(this.#path))
      const { network, names, labels } = file.parse(JSON.parse(text))
      if (network !== this.#init.network) return
      this.#text = text
      this.names = new Map(names)
      this.labels = new Map(labels)
    } catch {
      // The shared state has the names, and the next save replaces the file.
    }
  }

  /** Writes the file if it would change. Rejects with the disk's error. */
  async save(names: NodeNames, labels: NodeLabels): Promise<void> {
    const { network } = this.#init
    const sorted = (byNode: NodeNames | NodeLabels): unknown =>
      [...byNode].sort(([one], [other]) => (one < other ? -1 : 1))
    const text = JSON.stringify({ network, names: sorted(names), labels: sorted(labels) })
    if (text === this.#text) return
    await writeStateFile(this.#path, text)
    this.#text = text
    this.names = names
    this.labels = labels
  }
}
