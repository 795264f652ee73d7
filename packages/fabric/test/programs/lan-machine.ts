/** Runs fabrics in a network namespace for `mdns.node.spec.ts`. */
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import type { NodeId } from '@mycelium/interface'
import { serveProcedures } from '@mycelium/test-support/namespace-process'
import type { Fabric, FabricInit } from '../../src/index.ts'
import { ElasticClock, isUp, newFabric, whenever } from '../kit/hosts.ts'

const clock = new ElasticClock()
const fabrics = new Map<NodeId, Fabric>()
const warnings: string[] = []
let responder: Socket

const procedures = {
  start: async (init: Partial<FabricInit>): Promise<NodeId> => {
    const logger = {
      log: (level: string, message: string) => void (level === 'warn' && warnings.push(message)),
    }
    const fabric = await newFabric({ listen: ['/ip4/0.0.0.0/tcp/0'], ...init }, clock, logger)
    await fabric.start()
    fabrics.set(fabric.nodeId, fabric)
    return fabric.nodeId
  },
  /** Waits for a connection, and returns all peers of the node. */
  untilUp: async (node: NodeId, peer: NodeId): Promise<NodeId[]> => {
    const fabric = fabrics.get(node)!
    await whenever([fabric], () => isUp(fabric, peer))
    return fabric.peers.map((view) => view.peer)
  },
  setListening: async (node: NodeId, isListening: boolean) =>
    await fabrics.get(node)!.setListening?.(isListening),
  /** Makes every fabric read its interfaces again. */
  poll: async () => clock.elapse(5_000),
  /** Binds the mDNS port as another responder does, until `release`. */
  occupy: async (reuseAddr: boolean): Promise<void> => {
    const socket = createSocket({ type: 'udp4', reuseAddr }).bind(5_353)
    await once(socket, 'listening')
    responder = socket
  },
  release: async (): Promise<void> => void (await once(responder.close(), 'close')),
  warnings: async () => warnings,
  stopAll: async (): Promise<void> => {
    await Promise.all([...fabrics.values()].map((fabric) => fabric.stop()))
    fabrics.clear()
  },
}

export type LanMachine = typeof procedures

serveProcedures(procedures)
