// Asks the manager for its state twice a second, and shows it; for a table of clusters, every two seconds.
// Texts never become HTML.
'use strict';

const SAMPLES = 240;
// A lag of a few bytes must not look like a peak.
const LEAST_CHART_BYTES = 1024 * 1024;
const lags = new Map();
let answeredAt = new Date();
let otherManagers = [];
let showsMany = !location.search;

// The managers' diagnostics answer the two questions at the top. The first code that is found counts.
const WRITES = {
  site_replaced: 'This site takes no writes',
  no_primary: 'Writes fail',
  commits_wait: 'Writes hang',
  new_clients_fail: 'New clients cannot write',
  primary_in_doubt: 'Writes may fail',
  client_probe_refused: 'Writes are not checked',
  client_probe_pending: 'Writes are not checked yet',
  primary_degraded: 'Writes are slow',
};
const FAILOVER = {
  no_leader: 'No failover is possible',
  cluster_observed: 'No failover is possible',
  site_not_ready: 'Not ready for a promotion',
  site_ready: 'Ready for a promotion',
  failover_impossible: 'A failover would not work',
  managers_on_primary: 'A failover may not work',
  next_primary_unfit: 'The next primary is unfit',
  failover_delayed: 'A failover would wait',
  failover_slow: 'A failover would be slow',
  failover_in_doubt: 'A failover may not work',
  failover_time_unknown: 'A failover may be slow',
  failover_ready: 'Ready for a failover',
};
const TONES = {SEVERITY_OK: 'good', SEVERITY_WARNING: 'busy', SEVERITY_PROBLEM: 'bad'};
const FENCES = {
  'quorum detached': 'its synchronous standbys had left it',
  'agent confirmed': 'its agent saw that PostgreSQL had exited',
  'operator override': 'an operator confirmed that it was down',
  'lease expired': 'its lease had expired, so it was assumed to have stopped',
};
const SITE_CHANGES = {
  OPERATION_PROBLEM_KIND_SITE_SWITCHOVER: 'move from the other site',
  OPERATION_PROBLEM_KIND_SITE_REPLACED: 'promotion of the other site',
  OPERATION_PROBLEM_KIND_SITE_PROMOTED: 'promotion of this site, perhaps without the last commits',
};
const STANDINGS = {
  chosen: 'was chosen',
  equal: 'had as much WAL',
  behind: 'had less WAL',
  excluded: 'was not allowed to become primary',
  reinstatable: 'could have stayed primary',
  'more to replay': 'had more WAL to replay',
};

function element(tag, className, ...children) {
  const made = Object.assign(document.createElement(tag), {className});
  made.append(...children.filter(Boolean));
  return made;
}

const line = (...children) => element('p', '', ...children);
const note = text => line(element('small', '', text));
const card = (tone, title, ...rest) => element('div', `card ${tone}`, element('b', 'name', title), ...rest);
const answerCard = (tone, title, ...rest) => element('div', `card answer ${tone}`, element('b', '', title), ...rest);
const hostCard = (tone, name, role, zone, ...rest) => element('div', `card ${tone}`,
  element('div', 'row', element('b', 'name', name), role && element('span', 'role', role), zone && element('small', 'zone', `zone ${zone}`)), ...rest);
// In protobuf's JSON, an enum value begins with its type, and a 64-bit number is a string.
// An enum value that this manager does not know is a number.
const words = (value, type) => String(value).replace(`${type}_`, '').replaceAll('_', ' ').toLowerCase();

// Routine work is no reason for red.
const toneOf = ({severity, expected}) => expected ? 'busy' : TONES[severity];
const rejoinStep = ({details}) => details?.rejoin && !details.rejoin.stalled && words(details.rejoin.step, 'REJOIN_STEP');
const isPaused = cluster => cluster.pauses.some(pause => !pause.node);
const duration = millis => millis < 1000 ? `${millis} ms` : millis < 120000 ? `${(millis / 1000).toFixed(1)} s` : `${Math.round(millis / 60000)} min`;
const when = date => date.toLocaleString(undefined, {timeZoneName: 'short'});

function bytes(count) {
  const power = Math.min(4, Math.floor(Math.log2(count || 1) / 10));
  return `${(count / 1024 ** power).toFixed(power ? 1 : 0)} ${['B', 'kB', 'MB', 'GB', 'TB'][power]}`;
}

// An unchanged part stays, so that a command in it can be selected and copied. An empty section is hidden.
function show(id, children) {
  const part = document.getElementById(id);
  const next = element('div', '', ...children);
  if (next.innerHTML !== part.innerHTML) part.replaceChildren(...next.childNodes);
  part.closest('section')?.toggleAttribute('hidden', !part.hasChildNodes());
}

function lagChart(node) {
  const newest = node.lag_bytes === undefined ? undefined : Number(node.lag_bytes);
  const samples = [...lags.get(node.name) ?? [], newest].slice(-SAMPLES);
  lags.set(node.name, samples);
  if (newest === undefined) return false;
  const most = Math.max(0, ...samples.filter(Number.isFinite));
  const [chart, curve] = ['svg', 'polyline'].map(tag => document.createElementNS('http://www.w3.org/2000/svg', tag));
  chart.setAttribute('viewBox', `0 -0.1 ${samples.length - 1 || 1} 1.2`);
  chart.setAttribute('preserveAspectRatio', 'none');
  curve.setAttribute('points', samples.flatMap((lag, x) => lag === undefined ? [] : `${x},${1 - lag / Math.max(most, LEAST_CHART_BYTES)}`).join(' '));
  chart.append(curve);
  chart.setAttribute('aria-hidden', 'true');
  const time = node.lag_millis === undefined ? '' : `, ${duration(node.lag_millis)}`;
  return element('div', 'row', element('span', '', 'lag ', element('b', '', bytes(newest) + time)), chart,
    most > LEAST_CHART_BYTES && element('small', '', `recently ${bytes(most)}`));
}

function archiverLine(archiver) {
  if (!archiver?.active || !archiver.command_set) return false;
  const seconds = millis => `${Math.round(Number(millis) / 1000)} s`;
  const waiting = Number(archiver.waiting_files)
    ? `${archiver.waiting_files} waiting (${bytes(Number(archiver.waiting_bytes))}), the oldest for ${seconds(archiver.oldest_waiting_millis)}` : 'no file waits';
  const last = archiver.last_file ? `; last success ${seconds(archiver.last_success_millis_ago)} ago` : '';
  return note(`archiver: ${waiting}${last}`);
}

function describeRole(node, cluster) {
  if (node.name === cluster.site?.standby_leader) return 'standby leader';
  if (node.role === 'ROLE_STANDBY') return node.sync_standby ? 'synchronous standby' : 'standby';
  if (node.role === 'ROLE_PRIMARY') return 'primary';
  return node.name === cluster.primary && 'last primary';
}

function chooseTone(node, {diagnostics}) {
  if (diagnostics.some(each => each.severity === 'SEVERITY_PROBLEM' && !each.expected && each.code !== 'paused' && each.nodes.includes(node.name))) return 'bad';
  const state = words(node.state, 'NODE_STATE');
  if (node.agent_paused || rejoinStep(node) || ['promoting', 'unconfirmed', 'catching up', 'connecting', 'detached', 'rebuilding', 'drill'].includes(state)) return 'busy';
  return ['running', 'streaming'].includes(state) ? 'good' : 'bad';
}

function nodeCard(node, cluster, upstream) {
  const isPrimary = node.role === 'ROLE_PRIMARY';
  const commit = isPrimary && !cluster.commit_wait && node.speed?.commit_micros;
  return hostCard(chooseTone(node, cluster), node.name, describeRole(node, cluster), node.zone,
    note(`${node.address} · ${node.agent_paused ? 'paused, ' : ''}${rejoinStep(node) || words(node.state, 'NODE_STATE')}${upstream ? ` from ${upstream.name}` : ''}`),
    commit && line('a commit takes ', element('b', '', duration(Math.max(0.1, commit / 1000).toFixed(1)))),
    !isPrimary && lagChart(node), archiverLine(node.details?.archiver));
}

function sourceCard({source_primary: primary, source_hosts: hosts}) {
  if (!hosts.length) return card('', 'The WAL archive');
  return card(primary ? '' : 'bad', 'The source', note(primary ? `its primary is ${primary}` : `no primary found at ${hosts.join(' or ')}`));
}

// Shows each node once. It gets an arrow only while it gets WAL.
function showReplication(cluster) {
  const nodes = cluster?.nodes ?? [];
  const source = cluster?.phase === 'PHASE_FOLLOWING' && {name: 'the source'};
  const roots = source ? [source] : nodes.filter(node => node.role === 'ROLE_PRIMARY');
  // In a standby cluster, a node that catches up reads the archive.
  const readsArchive = source && !cluster.site.source_hosts.length;
  const isFed = ({state}) => state === 'NODE_STATE_STREAMING' || (state === 'NODE_STATE_CATCHING_UP' && (!source || readsArchive));
  // The status does not say whether an observed standby streams from the primary or from another standby.
  const findUpstream = node => isFed(node) && !node.observed
    && (node.upstream ? nodes.find(each => each.name === node.upstream) : roots.length === 1 && roots[0]);
  const left = new Set(nodes);
  const branch = node => {
    left.delete(node);
    const followers = [...left].filter(each => findUpstream(each) === node);
    return element('li', '', node === source ? sourceCard(cluster.site) : nodeCard(node, cluster, findUpstream(node)),
      followers.length && element('ul', '', ...followers.map(branch)));
  };
  const tree = roots.map(branch);
  show('apart', [...left].filter(node => !isFed(node)).map(branch));
  // The rest streams from a server that is not known. Those with followers go first.
  const rest = [...left].sort((a, b) => Boolean(findUpstream(a)) - Boolean(findUpstream(b)));
  show('tree', [...tree, ...rest.map(node => left.has(node) && branch(node))]);
}

const diagnosticLines = ({cluster, message, remedy, code, severity}) =>
  [line(showsMany && cluster && `${cluster}: `, message), remedy && line(element('b', '', 'What to do: '), remedy), severity !== 'SEVERITY_OK' && note(code)];

// Removes its diagnostic from the set, so that the page says it once.
function takeAnswer(titles, found) {
  const [first] = Object.keys(titles).flatMap(code => [...found].filter(each => each.code === code));
  return found.delete(first) && answerCard(toneOf(first), titles[first.code], ...diagnosticLines(first));
}

function answerWrites(cluster, found) {
  if (cluster.phase === 'PHASE_FOLLOWING') return answerCard('', 'This site takes no writes', line('it is a standby cluster'));
  const trouble = takeAnswer(WRITES, found);
  if (trouble || !cluster.failover_budget?.primary_up || !cluster.durability?.rule) return trouble;
  const {required, sync_standbys: standbys} = cluster.durability;
  if (standbys.length < required) return answerCard('bad', WRITES.commits_wait, line('too few standbys can acknowledge them'));
  const allPoolersWork = cluster.poolers.every(pooler => !pooler.problem);
  return answerCard(allPoolersWork ? 'good' : 'busy', allPoolersWork ? 'Writes work' : 'Writes work at the database', line(required
    ? `each commit is on ${required + 1} nodes: ${cluster.primary} and ${required} of (${standbys.join(' ')})`
    : `new commits are only on ${cluster.primary}, and are lost with it`));
}

function answerFailover(cluster, found) {
  if (isPaused(cluster)) return answerCard('busy', 'No failover is possible', line('the cluster is paused'));
  const known = takeAnswer(FAILOVER, found);
  if (known || !cluster.primary || cluster.phase === 'PHASE_FOLLOWING') return known;
  if (['PHASE_STEADY', 'PHASE_ADOPTING'].includes(cluster.phase)) return answerCard('busy', 'A failover may not work', line(`for details: primacy check ${cluster.name}`));
  return answerCard('busy', 'A change of primary is under way', line(`for details: primacy explain ${cluster.name}`));
}

function managerCard(manager) {
  const role = words(manager.role, 'MANAGER_ROLE');
  const works = ['leader', 'follower'].includes(role);
  return hostCard(works ? 'good' : 'bad', manager.id, role, manager.zone, note(manager.address));
}

// The status has only gRPC addresses. Each page is assumed to be as many ports away from its own as this one is.
function linkOtherManagers({managers, answered_by: self}) {
  const port = ({address}) => Number(address.split(':').at(-1));
  const own = managers.find(each => each.id === self);
  if (!own || !location.port || location.pathname !== '/') return []; // a proxy, or `primacy page`
  return managers.filter(each => each !== own).map(each => Object.assign(element('a', '', each.id), {
    href: `//${each.address.replace(/\d+$/, port(each) + Number(location.port) - port(own))}/${location.search}`,
  }));
}

function timeLine(phases) {
  const times = phases.map(({phase, millis}) => ({phase, millis: Number(millis)}));
  const total = times.at(-1)?.millis || 1;
  return times.slice(1).map((time, before) => {
    const bar = element('div', 'bar');
    bar.style.marginLeft = `${100 * times[before].millis / total}%`;
    bar.style.width = `${100 * (time.millis - times[before].millis) / total}%`;
    return element('div', 'phase', element('span', '', words(time.phase, 'OPERATION_PHASE')), element('div', '', bar), element('span', '', `${time.millis} ms`));
  });
}

// A node that was fenced in an earlier epoch, or that stays primary, needs no line.
function fenceLine({primary, kind}) {
  const name = words(kind, 'FENCING_EVIDENCE_KIND');
  return !['earlier', 'self chosen'].includes(name) && line(`${primary} could acknowledge no more commits: ${FENCES[name] ?? name}.`);
}

function standing(rank) {
  const name = words(rank.standing, 'STANDING');
  return `${rank.node} ${STANDINGS[name] ?? name}.`;
}

function accessCards({poolers, nodes}) {
  const addresses = node => node.state === 'NODE_STATE_SILENT' ? [] : node.details?.virtual_ips ?? [];
  return [
    ...poolers.map(({name, problem, clients, gone}) => card(problem ? 'bad' : 'good', name, line(problem || 'follows the primary'),
      clients > 0 && note(`${clients} client${clients > 1 ? 's' : ''}${gone ? ' at its last report' : ''}`))),
    ...nodes.flatMap(node => addresses(node).map(address => card(node.role === 'ROLE_PRIMARY' ? 'good' : 'bad', address, line(`held by ${node.name}`)))),
  ];
}

function backupCards({running, last_success: success, last_failure: failure, failed, overdue}) {
  const ended = run => line(`${when(new Date(Number(run.ended_at_millis)))}, on ${run.node}`);
  const seconds = millis => `${Math.ceil(Number(millis) / 1000)} s`;
  return [
    running && card('', `running on ${running.node}`, line(running.message)),
    success && card(overdue ? 'bad' : 'good', 'last success', ended(success), line(`restore ${seconds(success.restore_millis)}, replay ${seconds(success.replay_millis)}`)),
    failure && card(failed ? 'bad' : '', 'last failure', ended(failure), line(failure.message)),
  ].filter(Boolean);
}

function operationCard(operation) {
  const {planned, forced, cause, choice, problem, outcome} = operation;
  if (problem?.kind === 'OPERATION_PROBLEM_KIND_PROMOTED_BY_HAND') {
    return card('good', `Epoch ${operation.epoch}: ${problem.nodes[0]} was promoted by hand`, note(when(new Date(Number(operation.begun_at_millis)))));
  }
  const site = planned?.successor === undefined ? SITE_CHANGES[problem?.kind] : 'move to the other site';
  const order = planned ?? forced;
  const kind = site ?? (planned ? 'switchover' : forced && forced.requested_by !== 'the managers' ? 'forced failover' : 'failover');
  const tone = {OUTCOME_CONFIRMED: 'good', OUTCOME_UNDER_WAY: 'busy'}[outcome] ?? 'bad';
  const story = element('div', '', element('b', 'name', `Epoch ${operation.epoch}: ${kind}, ${words(outcome, 'OUTCOME')}`),
    note(when(new Date(Number(operation.begun_at_millis)))),
    !site && line(order ? `Requested by ${order.requested_by}: from ${order.from} to ${order.to}.` : `The primary ${cause.node} failed: ${words(cause.verdict, 'VERDICT')}.`),
    problem && !SITE_CHANGES[problem.kind] && line(`Problem: ${words(problem.kind, 'OPERATION_PROBLEM_KIND')}.`),
    ...(choice?.fences ?? []).map(fenceLine),
    choice && line(choice.ranking.map(standing).join(' ')),
    ...operation.losses.map(loss => line(`Lost on ${loss.primary}: ${loss.bytes === undefined ? 'not yet known' : bytes(Number(loss.bytes))}.`)));
  return element('div', `card operation ${tone}`, story, element('div', '', ...timeLine(operation.phase_times)));
}

function headline(cluster) {
  if (!cluster) return 'No cluster yet';
  if (cluster.phase === 'PHASE_OBSERVING') return `${cluster.name}: ${cluster.primary ? `${cluster.primary} is primary; ` : ''}only observed, so Primacy does not fail over`;
  if (isPaused(cluster)) return `${cluster.name}: paused, so there is no failover`;
  if (cluster.phase === 'PHASE_FOLLOWING') return `${cluster.name}: standby cluster, with ${cluster.site.standby_leader || 'no node'} as standby leader`;
  if (cluster.commit_wait) return `${cluster.name}: writes have been waiting for ${Math.round(Number(cluster.commit_wait.millis) / 1000)} s`;
  if (cluster.diagnostics?.some(each => each.code === 'new_clients_fail')) return `${cluster.name}: new clients of ${cluster.primary} fail`;
  if (cluster.phase === 'PHASE_STEADY' && !cluster.failover_budget.primary_up) return `${cluster.name}: primary ${cluster.primary}, ${words(cluster.verdict, 'VERDICT')}`;
  if (cluster.phase === 'PHASE_STEADY') return `${cluster.name}: ${cluster.primary} is primary in epoch ${cluster.epoch}`;
  return `${cluster.name}: ${words(cluster.phase, 'PHASE')}`;
}

function clusterRow(cluster) {
  const more = cluster.problems > 1 ? ` (and ${cluster.problems - 1} more)` : '';
  const cells = [
    Object.assign(element('a', '', cluster.name), {href: `?${cluster.name}`}),
    cluster.phase === 'PHASE_FOLLOWING' ? 'standby cluster' : cluster.takes_writes ? 'work' : element('b', '', cluster.takes_writes === false ? 'fail' : 'unknown'),
    cluster.primary,
    `${cluster.working_nodes} of ${cluster.nodes}`,
    cluster.lag_bytes !== undefined && bytes(Number(cluster.lag_bytes)),
    cluster.first_problem + more || (cluster.phase === 'PHASE_OBSERVING' && 'only observed'),
  ];
  return element('tr', !cluster.problems ? 'good' : cluster.takes_writes ? 'busy' : 'bad', ...cells.map(cell => element('td', '', cell)));
}

// Only changed rows are replaced: a browser needs long to lay out a thousand.
function showClusters(summaries) {
  const table = document.getElementById('clusters');
  const old = [...table.rows];
  summaries.map(clusterRow).forEach((row, place) => {
    if (!old[place]) table.append(row);
    else if (!row.isEqualNode(old[place])) old[place].replaceWith(row);
  });
  old.slice(summaries.length).forEach(row => row.remove());
}

function showState({status, operations}) {
  const [cluster] = status.clusters;
  const {summaries} = status;
  const troubled = summaries.filter(each => each.problems).length;
  showsMany = summaries.length > 0;
  document.title = showsMany ? `${summaries.length} clusters, ${troubled || 'none'} with problems` : headline(cluster);
  document.getElementById('back').hidden = showsMany || !location.search;
  document.getElementById('fleet').hidden = !showsMany;
  show('headline', [document.title]);
  const found = new Set([status, ...status.clusters].flatMap(each => each.diagnostics));
  const list = severity => [...found].filter(each => each.severity === severity);
  const problems = summaries.reduce((sum, each) => sum + each.problems, list('SEVERITY_PROBLEM').filter(each => !each.expected).length);
  const awaitsRejoin = !problems && list('SEVERITY_PROBLEM').length > 0;
  show('health', [awaitsRejoin ? element('b', 'name busy', 'A standby rejoins') : element('b', `name ${problems ? 'bad' : 'good'}`, `${problems || 'No'} problem${problems > 1 ? 's' : ''} found`)]);
  show('answers', cluster ? [answerWrites(cluster, found), answerFailover(cluster, found)] : []);
  show('problems', ['SEVERITY_PROBLEM', 'SEVERITY_WARNING'].flatMap(list).map(each => element('div', `card ${toneOf(each)}`,
    element('b', 'name', each.expected ? 'expected' : words(each.severity, 'SEVERITY')), ...diagnosticLines(each))));
  showClusters(summaries);
  showReplication(cluster);
  show('outages', cluster?.recent_outages.map(text => line(text)) ?? []);
  show('access', cluster ? accessCards(cluster) : []);
  show('backup', backupCards(cluster?.backup ?? {}));
  otherManagers = linkOtherManagers(status);
  show('managers', status.managers.map(managerCard));
  show('operations', operations.reverse().map(operationCard));
}

async function refresh() {
  const silence = document.getElementById('silence');
  try {
    if (document.hidden) return;
    const answer = await fetch(`state${location.search}`, {signal: AbortSignal.timeout(showsMany ? 10000 : 3000)});
    showState(await answer.json());
    answeredAt = new Date();
    silence.hidden = true;
  } catch (error) {
    console.error(error);
    silence.replaceChildren(`This manager has not answered since ${when(answeredAt)}. Open the page of another one.`,
      ...otherManagers.flatMap(link => [' ', link]));
    silence.hidden = false;
  } finally {
    setTimeout(refresh, showsMany ? 2000 : 500);
  }
}

refresh();
