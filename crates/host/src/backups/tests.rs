//! Runs the schedule on real directories, with given times. Each backup is a line of text, padded to its size.

use std::io::Write;

use super::*;

const DAY_MS: u64 = 86_400_000;
const START: u64 = 20_000 * DAY_MS;

#[derive(Clone, Default)]
struct State {
    position: u64,
    menu: u64,
    request: u64,
    bytes: usize,
    is_broken: bool,
}

#[derive(Clone, Default)]
struct Server(Arc<Mutex<State>>);

fn read_numbers(path: &Path) -> io::Result<Vec<u64>> {
    let text = fs::read_to_string(path)?;
    let numbers: Vec<u64> = text.split_whitespace().filter_map(|word| word.parse().ok()).collect();
    if numbers.len() == 2 { Ok(numbers) } else { Err(io::Error::other("damaged")) }
}

impl Source for Server {
    fn describe_present(&self) -> io::Result<Option<Contents>> {
        Ok(Some(Contents::new(0).with_part("menu", &self.0.lock().menu.to_string())))
    }

    fn describe_backup(&self, path: &Path) -> io::Result<Contents> {
        Ok(Contents::new(0).with_part("menu", &read_numbers(path)?[1].to_string()))
    }

    fn read_position(&self) -> u64 {
        self.0.lock().position
    }

    fn read_backup_position(&self, path: &Path) -> io::Result<u64> {
        Ok(read_numbers(path).map_or(0, |numbers| numbers[0]))
    }

    fn read_request(&self) -> u64 {
        self.0.lock().request
    }

    fn estimate_bytes(&self) -> u64 {
        0
    }

    fn write_backup(&self, path: &Path, room: &mut Room<'_>) -> io::Result<()> {
        let State { position, menu, bytes, is_broken, .. } = self.0.lock().clone();
        let mut file = room.guard(File::create(path)?);
        write!(file, "{position} {menu}{}", " ".repeat(bytes))?;
        if is_broken { Err(io::Error::other("broken")) } else { Ok(()) }
    }

    fn verify_backup(&self, path: &Path) -> io::Result<()> {
        read_numbers(path).map(drop)
    }
}

struct Site {
    root: tempfile::TempDir,
    schedule: Schedule<Server>,
    /// Milliseconds since the start.
    now: u64,
}

impl Site {
    fn open(keep: usize) -> Self {
        let root = tempfile::tempdir().unwrap();
        fs::create_dir_all(root.path().join("node/data")).unwrap();
        let copies = Copies::new(root.path().join("usb/backups"), "k-node1-", ".backup");
        let plan = Plan { free_min_bytes: 0, ..Plan::new(copies, root.path().join("node/data"), 24, keep) };
        Self { root, schedule: Schedule::new(plan, Server::default()), now: 0 }
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        change(&mut self.schedule.source.0.lock());
    }

    /// Lets time pass, and checks twice, so that a change counts as settled.
    fn pass(&mut self, ms: u64) -> Status {
        self.change(|state| state.position += 1);
        self.now += ms;
        self.schedule.check(START + self.now, self.now);
        self.schedule.check(START + self.now, self.now)
    }

    /// Returns the position and the menu of each file, or None for any other file.
    fn list(&self) -> Vec<Option<[u64; 2]>> {
        let mut paths: Vec<_> = fs::read_dir(self.root.path().join("usb/backups")).unwrap().flatten().collect();
        paths.sort_by_key(|file| file.path());
        paths.iter().map(|file| read_numbers(&file.path()).ok()?.try_into().ok()).collect()
    }
}

#[test]
fn changes_are_backed_up_soon_and_displace_no_earlier_day() {
    let mut site = Site::open(3);
    site.pass(0);
    site.pass(DAY_MS);
    site.pass(DAY_MS / 2);
    assert_eq!(site.list(), [Some([1, 0]), Some([2, 0])]);
    for _ in 0..5 {
        site.change(|state| state.menu += 1);
        site.pass(5_000);
    }
    assert_eq!(site.list(), [Some([1, 0]), Some([2, 0]), Some([8, 5])]);
}

#[test]
fn failed_backup_leaves_no_file_and_is_repeated() {
    let mut site = Site::open(1);
    site.pass(0);
    site.change(|state| (state.is_broken, state.request) = (true, 7));
    let status = site.pass(5_000);
    assert_eq!((status.request, status.failure.as_deref()), (7, Some("broken")));
    assert_eq!(site.list(), [Some([1, 0])]);
    site.change(|state| state.is_broken = false);
    assert_eq!(site.pass(RETRY_MS).failure, None);
    assert_eq!(site.list(), [Some([3, 0])]);
}

#[test]
fn data_takes_the_space_of_all_but_the_newest_good_backup() {
    let mut site = Site::open(9);
    let newest = (0..4).map(|_| site.pass(DAY_MS)).last().unwrap().newest.unwrap();
    fs::write(site.root.path().join("usb/backups").join(newest.name), "damaged").unwrap();
    site.schedule.plan.free_min_bytes = u64::MAX / 4;
    let status = site.pass(DAY_MS);
    assert!(status.failure.unwrap().contains("free some space"));
    assert_eq!((site.list(), status.full_in_days), (vec![Some([3, 0])], Some(0)));
}

#[test]
fn backups_are_deleted_by_position_and_not_by_time() {
    let mut site = Site::open(3);
    site.change(|state| state.position = 39);
    site.pass(0);
    let dir = site.root.path().join("usb/backups");
    for (year, text) in [(1970, "30 0"), (2020, "10 0"), (2097, "damaged"), (2098, "900 0"), (2099, "20 0")] {
        fs::write(dir.join(format!("k-node1-{year}0101T000000Z.backup")), text).unwrap();
    }
    fs::write(dir.join("k-node1-by-hand.backup"), "not ours").unwrap();
    site.pass(DAY_MS);
    assert_eq!(site.list(), [Some([30, 0]), Some([40, 0]), Some([41, 0]), None]);
}

#[test]
fn vanished_directory_is_reported_and_not_created_again() {
    let mut site = Site::open(3);
    site.pass(0);
    fs::remove_dir_all(site.root.path().join("usb")).unwrap();
    site.schedule = Schedule::new(site.schedule.plan.clone(), site.schedule.source.clone());
    assert!(site.pass(DAY_MS).failure.unwrap().contains("has vanished"));
    assert!(!site.root.path().join("usb").exists());
}
