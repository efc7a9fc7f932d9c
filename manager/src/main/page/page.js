// Asks the manager for its state twice a second, and shows it; for a table of clusters, every two seconds.
// Texts never become HTML.
'use strict';

const SAMPLES = 240;
const lags = new Map();
let answeredAt = new Date();
let showsMany = !location.search;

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
const card = (tone, title, ...rest) => element('div', `card ${tone}`, element('b', '', title), ...rest);
// In protobuf's JSON, an enum value begins with its type, and a 64-bit number is a string.
// An enum value that this manager does not know is a number.
const words = (value, type) => String(value).replace(`${type}_`, '').replaceAll('_', ' ').toLowerCase();

const when = date => date.toLocaleString(undefined, {timeZoneName: 'short'});

function bytes(count) {
  const power = Math.min(4, Math.floor(Math.log2(count || 1) / 10));
  return `${(count / 1024 ** power).toFixed(power ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

// An unchanged part stays, so that a command in it can be selected and copied.
function show(id, children) {
  const part = document.getElementById(id);
  const next = element('div', '', ...children);
  if (next.innerHTML !== part.innerHTML) part.replaceChildren(...next.childNodes);
}

function lagChart(node) {
  const newest = node.lag_bytes === undefined ? undefined : Number(node.lag_bytes);
  const samples = [...lags.get(node.name) ?? [], newest].slice(-SAMPLES);
  lags.set(node.name, samples);
  const most = Math.max(0, ...samples.filter(Number.isFinite));
  const [chart, curve] = ['svg', 'polyline'].map(tag => document.createElementNS('http://www.w3.org/2000/svg', tag));
  chart.setAttribute('viewBox', `${samples.length - SAMPLES} -0.1 ${SAMPLES} 1.2`);
  chart.setAttribute('preserveAspectRatio', 'none');
  curve.setAttribute('points', samples.flatMap((lag, x) => lag === undefined ? [] : `${x},${1 - lag / (most || 1)}`).join(' '));
  chart.append(curve);
  const now = newest === undefined ? 'unknown' : bytes(newest);
  return element('div', '', chart, element('small', '', `lag ${now}, recently up to ${bytes(most)}`));
}

function archiverLine(archiver) {
  if (!archiver?.active || !archiver.command_set) return false;
  const seconds = millis => `${Math.round(Number(millis) / 1000)} s`;
  const waiting = Number(archiver.waiting_files)
    ? `${archiver.waiting_files} waiting (${bytes(Number(archiver.waiting_bytes))}), the oldest for ${seconds(archiver.oldest_waiting_millis)}` : 'no file waits';
  const last = archiver.last_file ? `; last success ${seconds(archiver.last_success_millis_ago)} ago` : '';
  return line(element('small', '', `archiver: ${waiting}${last}`));
}

function nodeCard(node, diagnostics) {
  const works = ['NODE_STATE_RUNNING', 'NODE_STATE_STREAMING'].includes(node.state) && !diagnostics.some(each => each.severity === 'SEVERITY_PROBLEM' && each.code !== 'paused' && each.nodes.includes(node.name));
  const role = words(node.role, 'ROLE');
  const tone = node.agent_paused ? 'busy' : 'good';
  return card(works ? tone : 'bad', `${node.name}: ${node.sync_standby && role === 'standby' ? 'synchronous ' : ''}${role}`,
    line(`${node.agent_paused ? 'paused, ' : ''}${words(node.state, 'NODE_STATE')}, ${node.address}${node.zone ? `, zone ${node.zone}` : ''}`), role !== 'primary' && lagChart(node),
    node.speed?.commit_micros && line(`a commit takes ${(node.speed.commit_micros / 1000).toFixed(1)} ms`), archiverLine(node.details?.archiver));
}

function diagnosticCard({cluster, message, remedy, code}, tone) {
  return element('div', `card ${tone}`, line(cluster && `${cluster}: `, message), remedy && line(remedy), element('small', '', code));
}

function managerCard(manager) {
  const role = words(manager.role, 'MANAGER_ROLE');
  const works = ['leader', 'follower'].includes(role);
  return card(works ? 'good' : 'bad', `${manager.id}: ${role}`, line(manager.address));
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
    ...poolers.map(({name, problem}) => card(problem ? 'bad' : 'good', name, line(problem || 'follows the primary'))),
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
    return card('good', `Epoch ${operation.epoch}: ${problem.nodes[0]} was promoted by hand`, line(element('small', '', when(new Date(Number(operation.begun_at_millis))))));
  }
  const site = planned?.successor === undefined ? SITE_CHANGES[problem?.kind] : 'move to the other site';
  const order = planned ?? forced;
  const kind = site ?? (planned ? 'switchover' : forced && forced.requested_by !== 'the managers' ? 'forced failover' : 'failover');
  return card({OUTCOME_CONFIRMED: 'good', OUTCOME_UNDER_WAY: 'busy'}[outcome] ?? 'bad', `Epoch ${operation.epoch}: ${kind}, ${words(outcome, 'OUTCOME')}`,
    line(element('small', '', when(new Date(Number(operation.begun_at_millis))))),
    !site && line(order ? `Requested by ${order.requested_by}: from ${order.from} to ${order.to}.` : `The primary ${cause.node} failed: ${words(cause.verdict, 'VERDICT')}.`),
    problem && !SITE_CHANGES[problem.kind] && line(`Problem: ${words(problem.kind, 'OPERATION_PROBLEM_KIND')}.`),
    ...(choice?.fences ?? []).map(fenceLine),
    choice && line(choice.ranking.map(standing).join(' ')),
    ...operation.losses.map(loss => line(`Lost on ${loss.primary}: ${loss.bytes === undefined ? 'not yet known' : bytes(Number(loss.bytes))}.`)),
    ...timeLine(operation.phase_times));
}

function headline(cluster) {
  if (!cluster) return 'No cluster yet';
  if (cluster.phase === 'PHASE_OBSERVING') return `${cluster.name}: ${cluster.primary ? `${cluster.primary} is primary; ` : ''}only observed, so Primacy does not fail over`;
  if (cluster.pauses.some(pause => !pause.node)) return `${cluster.name}: paused, so there is no failover`;
  if (cluster.phase === 'PHASE_FOLLOWING') return `${cluster.name}: standby cluster, with ${cluster.site.standby_leader || 'no node'} as standby leader`;
  if (cluster.commit_wait) return `${cluster.name}: writes have been waiting for ${Math.round(Number(cluster.commit_wait.millis) / 1000)} s`;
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
  document.querySelectorAll('.one, .many').forEach(part => { part.hidden = part.matches('.many') !== showsMany; });
  show('headline', [document.title]);
  const found = [status, ...status.clusters].flatMap(each => each.diagnostics);
  const cards = (severity, tone) => found.filter(each => each.severity === severity).map(each => diagnosticCard(each, tone));
  const problems = cards('SEVERITY_PROBLEM', 'bad');
  show('problems', [...problems, !problems.length && !troubled && element('p', 'card good', 'No problem found.'), ...cards('SEVERITY_WARNING', 'busy'),
    ...found.filter(each => each.code === 'site_ready').map(each => diagnosticCard(each, 'good'))]);
  showClusters(summaries);
  show('nodes', (cluster?.nodes ?? []).map(node => nodeCard(node, cluster.diagnostics)));
  const access = cluster ? accessCards(cluster) : [];
  show('access', access.length ? access : ['None.']);
  const backup = backupCards(cluster?.backup ?? {});
  show('backup', backup.length ? backup : ['No backup was verified.']);
  show('managers', status.managers.map(managerCard));
  show('operations', operations.length ? operations.reverse().map(operationCard) : ['None yet.']);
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
    silence.textContent = `This manager has not answered since ${when(answeredAt)}. Open the page of another one.`;
    silence.hidden = false;
  } finally {
    setTimeout(refresh, showsMany ? 2000 : 500);
  }
}

refresh();
