//! The nodes' `corosync.conf`: the sandbox's own or the user's, with the settings from the command line.
//!
//! Only the layout is checked here. Corosync judges the values when it starts.

use crate::{Result, options::Options};
use core_corosync_config::Section;
use std::fs;
use virtual_hosts::{cluster::conf::NetworkSettings, lan};

/// The sections that `--corosync-set` can change.
const SECTIONS: [&str; 6] = ["logging", "qb", "quorum", "resources", "system", "totem"];

/// Maximum depth of the sections in a setting.
const DEPTH_MAX: usize = 8;

/// Corosync's default token timeout: the daemons get no real-time priority, and the machine may be busy.
const TOKEN: u32 = 3000;

/// Returns the network that the options ask for.
pub(crate) fn network(options: &Options) -> NetworkSettings {
    NetworkSettings { token: TOKEN, links: options.links.into(), ..NetworkSettings::KNET }
}

/// Returns the text of the file.
pub(crate) fn compose(options: &Options) -> Result<String> {
    let own = parse(network(options).configuration_with(options.size(), "").as_bytes())?;
    let mut file = if let Some(path) = &options.corosync_conf {
        let adopt = || adopt(&fs::read(path).map_err(|error| error.to_string())?, &own, options);
        adopt().map_err(|cause| format!("can't use {}: {cause}", path.display()))?
    } else {
        let mut file = own;
        file.set("totem.cluster_name", "sandbox");
        if options.size() == 2 && !options.qdevice {
            file.set("quorum.two_node", "1");
        }
        file
    };

    if options.qdevice {
        add_quorum_device(&mut file, options);
    }
    for setting in &options.corosync_settings {
        let (key, value) = parse_setting(setting)?;
        file.set(key, value);
    }
    if options.corosync_conf.is_none() {
        hasten_links(&mut file, options.links);
    }

    // `logs` needs the first two, and a user namespace the last one.
    file.set("logging.to_stderr", "yes");
    file.set("logging.timestamp", "hires");
    file.set("system.allow_knet_handle_fallback", "yes");
    Ok(file.to_string())
}

/// Returns the user's file, with the sandbox's `own` node list if it has none.
fn adopt(content: &[u8], own: &Section, options: &Options) -> Result<Section> {
    let mut file = parse(content)?;
    if file.get("quorum.provider").is_none() {
        return Err("it has no quorum provider; add `provider: corosync_votequorum` to the section `quorum`".to_owned());
    }
    let Some(list) = file.sections_named("nodelist").next() else {
        file.sections.extend(own.sections_named("nodelist").map(|list| ("nodelist".to_owned(), list.clone())));
        return Ok(file);
    };

    let fits = |host: usize, node: &Section| {
        let name = lan::host_name(host);
        let is_address = |link: usize, value: &str| {
            let addresses = [lan::address(host, link).to_string(), lan::address6(host, link).to_string()];
            link < options.links.into() && (addresses.iter().any(|own| own == value) || (link == 0 && value == name))
        };
        let has_own_addresses =
            (0..8).all(|link| node.get(&format!("ring{link}_addr")).is_none_or(|value| is_address(link, value)));
        has_own_addresses && node.get("name").or(node.get("ring0_addr")) == Some(&name)
    };
    let has_node = |host: usize| {
        list.sections_named("node").any(|node| node.get("nodeid") == Some(&(host + 1).to_string()) && fits(host, node))
    };
    if list.sections_named("node").count() != options.size() || !(0..options.size()).all(has_node) {
        return Err(format!(
            "its nodelist does not fit --nodes {} and --links {}. Node N needs the name nN, the id N and the addresses \
             10.77.LINK.N. Remove the nodelist to get the sandbox's",
            options.size(),
            options.links
        ));
    }
    Ok(file)
}

fn add_quorum_device(file: &mut Section, options: &Options) {
    let client = lan::address(options.size() + usize::from(options.remotes), 0);
    file.set("quorum.device.model", "net");
    file.set("quorum.device.net.host", &client.to_string());
    file.set("quorum.device.net.tls", "off");

    if file.get("quorum.device.net.algorithm").is_some() {
        return;
    }
    if options.size().is_multiple_of(2) {
        file.set("quorum.device.net.algorithm", "ffsplit");
        file.set("quorum.device.votes", "1");
    } else {
        file.set("quorum.device.net.algorithm", "lms");
    }
}

fn parse_setting(setting: &str) -> Result<(&str, &str)> {
    let is_word =
        |word: &str| !word.is_empty() && word.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
    let is_key = |key: &str| {
        let words: Vec<&str> = key.split('.').collect();
        (2..DEPTH_MAX).contains(&words.len()) && SECTIONS.contains(&words[0]) && words.into_iter().all(is_word)
    };
    let parts = setting.split_once('=').filter(|(key, value)| is_key(key) && !value.contains(['\n', '{', '}']));
    parts.ok_or_else(|| {
        format!("--corosync-set {setting}: expected SECTION.KEY=VALUE, with one of: {}", SECTIONS.join(" "))
    })
}

/// Lets the links come up at once. Their timeout stays that of the token.
fn hasten_links(file: &mut Section, links: u8) {
    let timeout = file.get("totem.token").and_then(|token| token.parse().ok()).unwrap_or(TOKEN) / 2;
    if file.get("totem.transport") != Some("knet") {
        return;
    }

    // What the user has set for an interface applies to each link.
    let totem = file.open("totem");
    let settings = totem.sections_named("interface").next().cloned().unwrap_or_default();
    totem.sections.retain(|(name, _)| name != "interface");
    for link in 0..links {
        let mut interface = Section::default();
        interface.set("knet_ping_interval", "100");
        interface.set("knet_ping_timeout", &timeout.to_string());
        settings.values.iter().for_each(|(key, value)| interface.set(key, value));
        interface.set("linknumber", &link.to_string());
        totem.sections.push(("interface".to_owned(), interface));
    }
}

fn parse(content: &[u8]) -> Result<Section> {
    Section::parse("corosync.conf", content).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser;

    fn options(words: &str) -> Options {
        Options::parse_from(format!("sandbox {words} -- true").split(' '))
    }

    #[test]
    fn a_setting_replaces_the_default_and_the_links_follow_the_token() {
        let file = parse(compose(&options("--links 2 --corosync-set totem.token=800")).unwrap().as_bytes()).unwrap();
        assert_eq!(file.get("totem.token"), Some("800"));

        let interfaces = file.sections_named("totem").flat_map(|totem| totem.sections_named("interface"));
        assert_eq!(interfaces.map(|link| link.get("knet_ping_timeout")).collect::<Vec<_>>(), [Some("400"); 2]);
    }

    #[test]
    fn a_malformed_setting_is_refused() {
        for setting in ["token=1", "totem.token", "totme.token=1", "totem..token=1", "totem.token=}"] {
            assert!(parse_setting(setting).is_err(), "{setting}");
        }
    }

    #[test]
    fn a_node_list_must_describe_the_sandbox() {
        let text = NetworkSettings::KNET.configuration_with(2, "");
        let adopt = |text: &str, words| adopt(text.as_bytes(), &Section::default(), &options(words)).map(drop);

        assert_eq!(adopt(&text, "--nodes 2"), Ok(()));
        assert!(adopt(&text, "--nodes 3").is_err());
        assert!(adopt(&text.replace("10.77.0.2", "192.0.2.2"), "--nodes 2").is_err());
        assert!(adopt(&text.replace("name: n2", "name: beta"), "--nodes 2").is_err());
        assert!(adopt("totem {\n}\n}", "--nodes 2").unwrap_err().contains("corosync.conf:3:"));
    }
}
