//! What each outlet hides, and what it keeps.

use core_agents::{Invocation, ProcessExit, SECRET};
use core_secrets::{
    Quoter, Redactor, Secrets, cut_at_values, hide_in_command, hide_in_exit_reasons, hide_in_xml, is_secret,
};
use core_xml::{Document, Form, Limits};

fn parse(text: &str) -> Document {
    Document::parse(text, Limits::default()).expect("XML")
}

#[test]
fn credentials_are_recognized_by_name_or_form() {
    for (name, value) in [
        ("bmc_Password", "1"),
        ("master-password", "x"),
        ("bindpw", "x"),
        ("sim_pin", "1"),
        ("keystone_password", "x"),
        ("url", "db://a:b/c@d"),
        ("options", "-v --token x"),
        ("options", "-e DB_PASSWORD='a b'"),
    ] {
        assert!(is_secret(name, value), "{name}={value}");
    }
    for (name, value) in [
        ("master-tokend", "-INFINITY"),
        ("fail-count-keys#start_0", "1"),
        ("keystone-state", "passive"),
        ("pingd", "100"),
        ("url", "https://a@b:80/"),
        ("OCF_RESKEY_ip", "keyserver"),
        ("OCF_RESKEY_CRM_meta_notify_key_type", "post"),
    ] {
        assert!(!is_secret(name, value), "{name}={value}");
    }
}

/// Returns an agent's standard output and error after it has printed `text` on both.
fn output_of(action: &str, parameters: &[(&str, &str)], text: &str) -> (String, String) {
    let environment = parameters.iter().map(|(name, value)| (format!("OCF_RESKEY_{name}"), (*value).to_owned()));
    let arguments = vec![action.to_owned()];
    let invocation =
        Invocation { path: String::new(), arguments, environment: environment.collect(), privileged: true };
    let resolved = invocation.with_secrets(|_, _| Some(b"stored".to_vec())).expect("all secrets");

    let mut exit = ProcessExit { code: Some(0), signal: None, stdout: text.to_owned(), stderr: text.to_owned() };
    Secrets::of_invocation(&invocation, &resolved).hide_in_output(&mut exit);
    (exit.stdout, exit.stderr)
}

#[test]
fn an_agent_s_output_lacks_the_credentials_that_it_got() {
    let parameters =
        [("passwd", "a/b c"), ("login", SECRET), ("url", "db://u:inner@h"), ("pin", "x7"), ("keyfile", "/etc/k")];
    let printed = "-Pa/b c, a%2Fb%20c, stored, inner, x7, ax7, /etc/k";
    let expected = "-P****, ****, ****, ****, ****, ax7, /etc/k".to_owned();
    assert_eq!(output_of("start", &parameters, printed), (expected.clone(), expected));
    assert_eq!(output_of("start", &[], "token=from-a-file failed").1, "token=**** failed");
}

#[test]
fn a_password_does_not_damage_what_pacemaker_parses() {
    let parameters = [("passwd", "exit")];
    assert_eq!(output_of("start", &parameters, "ocf-exit-reason:no exit").1, "ocf-exit-reason:no ****");
    for action in ["meta-data", "list"] {
        assert_eq!(output_of(action, &parameters, "exit,1").0, "exit,1");
    }
}

#[test]
fn a_logged_patchset_lacks_new_and_changed_credentials() {
    let patchset = parse(
        "<diff><change operation='modify'><change-list><change-attr name='value' operation='set' value='Zq1'/></change-list>\
         <change-result><nvpair id='a' name='password' value='Zq1'/></change-result></change>\
         <change operation='create'><bundle><docker options='-e PASSWORD=Zq2'/><recipient value='https://u:Zq3@h'/>\
         <nvpair id='key-ip' name='ip' value='kept'/></bundle></change></diff>",
    );
    let text = hide_in_xml(&patchset).text(patchset.root(), Form::Compact);
    assert!(!text.contains("Zq"), "{text}");
    assert!(text.contains("kept"), "{text}");
}

#[test]
fn commands_and_traces_end_before_a_credential() {
    assert_eq!(hide_in_command("crm_resource -r db -p passwd -v a b"), "crm_resource -r db -p passwd -v****");
    assert_eq!(hide_in_command("crm_resource -r db -p ip -v a"), "crm_resource -r db -p ip -v a");
    assert_eq!(cut_at_values("<a op='x'><attributes pin='1'/></a>"), "<a op='x'>");
    assert_eq!(cut_at_values("<a attr_name='pin' attr_value='1'/>"), "<a attr_name='pin' attr_");
}

const CIB: &str = "<cib><configuration><nodes><node><instance_attributes><nvpair name='bmc_passwd' value='Zq-node'/>\
    </instance_attributes></node></nodes><resources>\
    <template id='t'><instance_attributes id='shared'><nvpair name='login' value='Zq-login'/></instance_attributes></template>\
    <clone><primitive id='db' template='t'><instance_attributes><nvpair name='passwd' value='Zq-long-word'/>\
    </instance_attributes></primitive></clone>\
    <primitive id='web'><instance_attributes id-ref='shared'/></primitive>\
    <primitive id='vault'><instance_attributes><nvpair name='login' value='lrm://'/></instance_attributes></primitive>\
    </resources></configuration><status>\
    <lrm_rsc_op id='own' operation_key='vault_start_0' op-status='0' exit-reason='Zq-stored'/>\
    <lrm_rsc_op id='timeout' operation_key='vault_stop_0' op-status='2' exit-reason='too slow'/></status></cib>";

#[test]
fn a_quotation_lacks_parameters_and_credentials() {
    let cib = parse(CIB);
    let quoter = Quoter::new(&cib);
    for (resource, message, expected) in [
        ("db:1", "Zq-login/Zq-long-word refused (-1)", "<login>/<passwd> refused (-1)"),
        ("db", "cut off at Zq-lon", "cut off at <passwd>"),
        ("web", "Zq-login with Zq-node", "<login> with <secret>"),
        ("gone", "no way to db://u:Zq-old@h", "no way to db:..."),
    ] {
        assert_eq!(quoter.quote(resource, message).as_deref(), Some(expected));
    }
}

#[test]
fn an_agent_with_a_stored_secret_is_not_quoted() {
    let mut cib = parse(CIB);
    hide_in_exit_reasons(&mut cib);
    let reasons = ["own", "timeout"].map(|id| cib.attribute(cib.with_id(id)[0], "exit-reason"));
    assert_eq!(reasons, [Some(""), Some("too slow")]);
}

#[test]
fn a_report_loses_the_credentials_of_its_cibs_in_any_line() {
    let mut redactor = Redactor::new(&[]).expect("no pattern");
    redactor.learn(r#"  <nvpair id="x1" name="password" value="a&amp;node"/>"#);
    redactor.learn(r#"<nvpair id="x2" name="token" value="3000"/>"#);
    redactor.learn_stored(b"node1");
    for (line, expected) in [
        ("agent: a&node or node1 failed after 3000 ms", "agent: **** or **** failed after 3000 ms"),
        ("+  /nvpair[@id='x1']:  @value=former", "+  /nvpair[@id='x1']:  @value=****"),
        (r#"<op on_node="node1" exit-reason="bad node1"/>"#, r#"<op on_node="node1" exit-reason="bad ****"/>"#),
    ] {
        assert_eq!(redactor.redact(line), expected);
    }
}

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
        "notice: Setting bmc_password[n1]: |(unset) -> a b|",
        "notice: Invoked: crm_attribute -n passwd -v| a|",
        "cannot reach db://u:|a|@h",
        "params ip=a passwd=\"|a b|\" login=c",
        r#"<docker image="a" options="|-e PASSWORD=a|"/>"#,
    ] {
        let parts: Vec<&str> = line.split('|').collect();
        assert_eq!(redactor.redact(&parts.concat()), [parts[0], "****", parts[2]].concat());
    }

    for line in [
        "token: 3000",
        "keyfile: /etc/key",
        "/nvpair[@id='db-ip']:  @value=a",
        "name=\"",
        "@id=@value=",
        "ok | transition_key=1:2 key=db_start_0",
        "+  /op[@id='a']:  @transition-key=1:2",
    ] {
        assert_eq!(redactor.redact(line), line);
    }
}
