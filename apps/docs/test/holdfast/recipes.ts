export { leaderElection, runOnce, type Term } from '@holdfast/client/recipes'
