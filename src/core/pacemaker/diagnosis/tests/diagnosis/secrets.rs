//! What a report hides, and what it keeps.

use core_diagnosis::Redactor;

#[test]
fn a_report_loses_credentials_and_nothing_else() {
    let redactor = Redactor::new(&["pin|Code.*".to_owned()]).expect("a pattern");
    // The secret is between the bars.
    for line in [
        r#"<nvpair name="snmp_priv_passwd" value="|a'b|"/><nvpair name="ip" value="keyserver"/>"#,
        "<nvpair value='|ä|' name='Community'/>",
        r#"++ <nvpair name="password" value="|cut of|"#,
        r#"<nvpair name="options" value="|user=a,password=b|"/>"#,
        r#"<nvpair name="url" value="|https://a:b@c/|"/>"#,
        r#"<nvpair name="PIN" value="|1|"/><nvpair name="pingd" value="1"/>"#,
        r#"<nvpair name="master-keydb" value="10"/><nvpair name="code2" value="|1|"/>"#,
        "+  /primitive[@id='db']/nvpair[@id='db-passwd-0']:  @value=|a, b|",
        "+  /nvpair[@id='db-pin']:  @value=|1|",
        "#\u{a0}key : |a{b|",
        "totem.key (str) = |a:b|",
    ] {
        let parts: Vec<&str> = line.split('|').collect();
        assert_eq!(redactor.redact(&parts.concat()), [parts[0], "****", parts[2]].concat());
    }

    for line in ["token: 3000", "keyfile: /etc/key", "/nvpair[@id='db-ip']:  @value=a", "name=\"", "@id=@value="] {
        assert_eq!(redactor.redact(line), line);
    }
}
