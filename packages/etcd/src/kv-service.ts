import { type Methods, unary } from '@mycelium/grpc'
import type { SpaceStep, StepResult } from '@mycelium/spores'
import { deleteResponse, putResponse, rangeResponse, txnResponse } from './kv-responses.ts'
import { countOf, deleteOf, getOf, putOf, transactionOf } from './kv-steps.ts'
import {
  CompactRequest,
  DeleteRequest,
  DeleteResponse,
  HeaderOnly,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from './messages.ts'
import type { Store } from './store.ts'

/** Returns the methods of etcd's KV service. */
export function kvService(store: Store): Methods {
  const executeStep = async (step: SpaceStep, isStale = false): Promise<StepResult> => {
    const transaction = { type: 'transact', compare: [], success: [step], failure: [] } as const
    return (await store.execute(transaction, { isStale })).steps[0] as StepResult
  }
  return {
    '/etcdserverpb.KV/Range': unary(RangeRequest, RangeResponse, async (request) => {
      const result = await executeStep(getOf(request), request.serializable)
      return rangeResponse(request, result, store.header(result.revision))
    }),
    '/etcdserverpb.KV/Put': unary(PutRequest, PutResponse, async (request) => {
      const result = await executeStep(putOf(request))
      return putResponse(request, result, store.header(result.revision))
    }),
    '/etcdserverpb.KV/DeleteRange': unary(DeleteRequest, DeleteResponse, async (request) => {
      const result = await executeStep(deleteOf(request))
      return deleteResponse(request, result, store.header(result.revision))
    }),
    '/etcdserverpb.KV/Txn': unary(TxnRequest, TxnResponse, async (request) => {
      const ops = [...request.success, ...request.failure]
      const isStale = ops.length > 0 && ops.every((op) => op.request_range?.serializable)
      const result = await store.execute(transactionOf(request), { isStale })
      return txnResponse(request, result, store.header(result.revision))
    }),
    '/etcdserverpb.KV/Compact': unary(CompactRequest, HeaderOnly, async (request) => {
      const result = await store.execute({ type: 'compact', revision: countOf(request.revision) })
      return { header: store.header(result.revision) }
    }),
  }
}
