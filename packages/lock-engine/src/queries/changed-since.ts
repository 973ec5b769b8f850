/** Why a node refuses a query when a view comes before the last page. The client library knows this text. */
export const changedSince = 'the cluster has changed since this query began: begin again'
